package policy

import "time"

// This file has the thresholds for the levels, and the delays and limits of notifications. Each comment says whether its number was
// measured, is derived from Corosync's timers, or was chosen. The table in DESIGN.md is generated from these comments.

// What counts as an episode.
const (
	// LeastGap is the shortest gap that counts. Chosen: shorter gaps occur in any network.
	LeastGap = 250 * time.Millisecond

	// LossInTenSeconds is the packet loss within ten seconds that counts on any link. Chosen: that is six probes, which a usable
	// link seldom loses.
	LossInTenSeconds RoundTrips = 0.03

	// LossInMinute is the packet loss within a minute that counts on the only link. Measured: it causes a token timeout within
	// minutes.
	LossInMinute RoundTrips = 0.01

	// LossWithFlaps is the packet loss that counts if the simulated knet takes the link down. Measured: it caused a token timeout
	// within ten minutes.
	LossWithFlaps RoundTrips = 0.003

	// LossLasts is how long packet loss counts after the last lost packet. Chosen: light loss has pauses, and its period takes
	// longer to end.
	LossLasts = 10 * time.Second

	// FullQueue is the added latency from which a path is congested, as a share of the token timeout. Chosen: a fifth of the token
	// retransmit timeout.
	FullQueue = 0.05

	// CongestionAfter is how long harmless congestion must last to count. Chosen: most transfers have ended by then.
	CongestionAfter = 15 * time.Second

	// Stalled is the shortest stall that counts, as a share of the token timeout. Measured: a shorter stall causes no token timeout.
	Stalled = 0.5

	// LinkStaysDown is how long knet must have a link down for it to count as dead, not as flapping. Derived: knet needs three pongs
	// to use a link again.
	LinkStaysDown = 10 * time.Second

	// Apart is the shortest pause that separates two episodes. Chosen: bulletins and symptoms lag by up to 3 s.
	Apart = 5 * time.Second
)

// What is unusual for a path.
const (
	// UnusualDelay is the default for how far the mean latency or its spread must exceed the baseline, besides being twice as high.
	// Chosen: a common threshold for ping checks.
	UnusualDelay = 20 * time.Millisecond

	// UnusualFor is the window over which latency is evaluated, and how long it must then stay high. Chosen: most transfers have
	// ended by then.
	UnusualFor = time.Minute

	// UsualDays is the number of days whose worst minutes give the baseline. Chosen: a week has each kind of day.
	UsualDays = 7

	// GrowsBy is the factor by which the excess over the baseline must rise to count as growth. Chosen: the figures of a stable link
	// vary less.
	GrowsBy = 1.25

	// SteadyAfter is the least time without growth after which latency is steady; after longer growth it takes as long as that
	// growth. Chosen: a link may degrade in steps.
	SteadyAfter = 10 * time.Minute

	// LatestSteady is the upper limit of that time. Chosen: on a link that fails within half a day, the latency grows faster.
	LatestSteady = 3 * time.Hour

	// BecomesUsual is how long latency must be steady to become the new baseline. Chosen: everybody has seen the warning by then.
	BecomesUsual = 24 * time.Hour
)

// What is a network partition.
const (
	// LatestCut is the longest silence that is still a gap, if the token timeout is longer. Chosen: fencing is about 60 s away.
	LatestCut = 10 * time.Second

	// RingStuck is the share of the consensus timeout after which a ring that has not formed is about to split. Measured: a harmless
	// gap can take two thirds of that timeout, and a split comes at its end.
	RingStuck = 0.8
)

// What raises a level. Rates are token timeouts per hour.
const (
	// FailingLoss is the default packet loss from which a link is unusable as a backup. Chosen: as the only link it would cause
	// token timeouts.
	FailingLoss Packets = 0.01

	// ByChance is how many standard deviations a short measurement must lie above that limit. Chosen.
	ByChance = 3

	// WellCounted is the length from which a measurement needs no such margin. Chosen: a packet loss of 1 % is then known to within
	// a tenth.
	WellCounted = 10 * time.Minute

	// Weekly is the rate from which a fault has the level costly. Chosen: once a week.
	Weekly = 1.0 / (7 * 24)

	// WellWatched is the observation time after which the best estimate of a forecast counts, if it is Leeway times the limit.
	// Measured: the confidence interval hardly narrows after that.
	WellWatched = 45 * time.Minute

	// EveryMinute is the rate from which a fault has the level urgent. Measured: the ring begins to split at a few token timeouts a
	// minute.
	EveryMinute = 60.0

	// CountedOver is the window over which that rate is counted. Chosen: five token timeouts are no coincidence.
	CountedOver = 5 * time.Minute

	// LossSoon is the time within which a forecast without a located fault must expect a token timeout to give At risk. Chosen.
	LossSoon = 4 * time.Hour

	// WorseBy is how many times worse than at its first warning a forecast must become to be urgent. Chosen: estimates vary sixfold.
	WorseBy = 10
)

// When a level falls.
const (
	// MinRecoveryPeriod is the shortest recovery period. Chosen: HA needs that long to settle.
	MinRecoveryPeriod = time.Minute

	// MaxRecoveryPeriod is the longest recovery period, and how long episodes are remembered. Chosen: replications and backups recur
	// within that time.
	MaxRecoveryPeriod = time.Hour

	// Recurs is the number of episodes after which another is expected. Chosen: two may be planned work.
	Recurs = 3

	// TokenCounts is how long a token timeout counts, unless its fault is seen to end. Chosen: no measurement shows that gaps, flaps
	// or stalls have ended.
	TokenCounts = 10 * time.Minute

	// StatusHolds is how long a better state or another recommended action waits before the cluster status shows it.
	// Chosen: longer than the changes near a threshold, and short beside a fencing countdown.
	StatusHolds = 5 * time.Second

	// Leeway is the factor by which a rate must fall below its limit. Measured: estimates for one link vary that much.
	Leeway = 3

	// LossLeeway is how far packet loss must fall below the limit for a backup link. Chosen: half of the step of that setting.
	LossLeeway Packets = 0.005
)

// When a notification is due.
const (
	// WarnAfter is the delay of a warning at the level costly. Measured: the location, the figures and the mitigation are known by
	// then.
	WarnAfter = 30 * time.Second

	// PageAfter is the delay of a page about an urgent rate. Chosen: a single burst has left the statistics by then.
	PageAfter = 10 * time.Second

	// HAVerdictWithin is how long a page about new packet loss on one of several links waits while HA is armed. Chosen: at 25 %
	// loss, the simulated page about a link that is too unreliable for HA came after 9 to 11 s, and replaces it.
	HAVerdictWithin = 15 * time.Second

	// LastSpareAfter is the delay of a warning about a dead or lossy link, if only one other works and HA is armed. Chosen: the next
	// failure gets nodes fenced, and somebody may be about to restart the second switch.
	LastSpareAfter = 2 * time.Minute

	// ForgottenAfter is the delay of a warning about disarmed HA, a node in maintenance, a stopped agent, or emergency timers that
	// are no longer needed. Chosen: planned work takes less.
	ForgottenAfter = time.Hour

	// NoSpareAfter is the delay of any other warning. Chosen: a switch has restarted by then.
	NoSpareAfter = 10 * time.Minute

	// ClearAfter is how long the ring must be stable before an all-clear. Chosen: the bulletins have confirmed it by then.
	ClearAfter = 4 * time.Second

	// LastLinkClearAfter is that time after HA has depended on an unreliable link. Derived: every LRM has renewed its watchdog by
	// then.
	LastLinkClearAfter = 10 * time.Second

	// LineClearAfter is that time while packet loss or congestion on the only working link is urgent. Chosen: such a link splits the
	// ring again within that time.
	LineClearAfter = 30 * time.Second

	// StallClearAfter is that time after a stall. Chosen: an overloaded host stalls again within that time.
	StallClearAfter = 30 * time.Second

	// OutlastsStalls is how long the loss of a member or of quorum must last to be reported, once stalls have made the cluster
	// unstable. Chosen: a fencing countdown is reported separately before that.
	OutlastsStalls = 45 * time.Second

	// RenewsWithin is how long a fencing countdown is not reported after its node has rejoined. Derived: one round of the LRM.
	RenewsWithin = 10 * time.Second

	// NearFence is the time left until fencing from which a countdown is reported at once. Chosen: a short partition ends before
	// that.
	NearFence = 30 * time.Second

	// StartsWithin is how long after its start an agent assumes that an alarm may have been reported already. Chosen: it has read
	// all its sources by then.
	StartsWithin = 10 * time.Second

	// ResultFirst is how long an update about quorum waits for the result that would replace it. Chosen: two notifications would
	// otherwise arrive together.
	ResultFirst = 1500 * time.Millisecond

	// CorrectsWithin is how long after a quorum result a different result is always reported. Chosen: the bulletins of that side
	// have arrived by then.
	CorrectsWithin = 3 * time.Second

	// FencesTogether is how long the notification about a fenced node waits for the next node. Derived: the LRMs of a site renew
	// their watchdogs within 10 s of each other.
	FencesTogether = 15 * time.Second

	// RestartsApart is how much later than the sender of a notification another node may see that guests run again. Derived: three
	// rounds of pvestatd and of the agent's readings.
	RestartsApart = 30 * time.Second

	// OutlastsAfter is how long a fault must still be seen after another node has closed its alert, to reopen the alert. Derived: an
	// agent that has stalled needs up to 10 s to read all its sources again.
	OutlastsAfter = 12 * time.Second

	// ReopenEvery is the least time between two reopenings of an alert. Chosen.
	ReopenEvery = 5 * time.Minute

	// UpdateEvery is the least time between a notification and a minor update of its alert. Chosen.
	UpdateEvery = 10 * time.Minute
)

// How the agents agree on one notification. A bulletin usually reaches the others within 0.8 s.
const (
	// SeenApart is how much later than the sender of a notification another node may see the same event. Chosen: bulletins and
	// symptoms lag by up to 3 s.
	SeenApart = 5 * time.Second

	// CrossedWithin is how long another node's all-clear may be in flight while the danger returns. Derived: two bulletins.
	CrossedWithin = 2 * time.Second

	// ListenFor is how long an agent waits to learn what the others have sent, after its start or a stall. Derived: three bulletins.
	ListenFor = 3 * time.Second

	// AgentStall is the time between two updates of the ledger that counts as such a stall. Chosen: updates come several times a
	// second.
	AgentStall = 1500 * time.Millisecond

	// StepIn is how long an agent waits for each agent ahead of it before it takes over. Derived: a call and three bulletins.
	StepIn = 3 * time.Second

	// ClaimFor is how long an agent announces a takeover before it sends. Derived: one bulletin, and a second if that is lost.
	ClaimFor = 1500 * time.Millisecond

	// YieldFor is how long an agent waits for another that has announced the notification. Chosen: most calls have ended by then.
	YieldFor = 30 * time.Second

	// EndAfter is the delay of a resolved notification. Chosen: all nodes agree on the end by then.
	EndAfter = 5 * time.Second

	// OverWithin is the longest time from the end of an incident to its resolved notification. Derived: EndAfter and the turns of
	// eight agents.
	OverWithin = 30 * time.Second

	// MissedFor is how long after it was last critical an incident is still sent to a receiver that has missed it. Chosen.
	MissedFor = 24 * time.Hour

	// LingerFor is how long the alert about such an incident stays open. Chosen: it has reached a person by then.
	LingerFor = 2 * time.Minute
)

// The limits.
const (
	// UnstableFrom is the number of alarms within Window that make a cluster unstable. Chosen.
	UnstableFrom = 3

	// MaxMessages is how many notifications the agents that reach each other send to a receiver within Window, besides the urgent
	// ones. Chosen: a person reads no more.
	MaxMessages = 6

	// Window is the time over which alarms and notifications are counted. Chosen.
	Window = 10 * time.Minute

	// VitalAfter is how long lost quorum, a lost member or a fencing countdown must last to be reported in any phase. Derived: that
	// leaves half a minute to prevent fencing.
	VitalAfter = 20 * time.Second
)

// CutAfter returns how long a silence must last to count as a cut, not as a gap. The setting can only shorten that time, and is zero
// if it is not set.
func CutAfter(token, setting time.Duration) time.Duration {
	if setting > 0 {
		return min(token, LatestCut, setting)
	}

	return min(token, LatestCut)
}
