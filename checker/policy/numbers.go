package policy

import "time"

// This file has the numbers that decide a level, a wait or a message. Each says whether it was measured, is derived
// from Corosync's timers, or was chosen. The table in DESIGN.md is made from these comments.

// What counts as an episode.
const (
	// LeastGap is the shortest gap. Chosen: shorter ones come in any network.
	LeastGap = 250 * time.Millisecond

	// LossInTenSeconds is the loss that is an episode on any link. Chosen: six probes, which a usable link seldom loses.
	LossInTenSeconds RoundTrips = 0.03

	// LossInMinute is the loss that is an episode on the only link. Measured: it costs the token within minutes.
	LossInMinute RoundTrips = 0.01

	// LossWithFlaps is the same if the model's knet takes the link down. Measured: it cost a token within ten minutes.
	LossWithFlaps RoundTrips = 0.003

	// LossLasts is how long a loss counts after its last lost packet. Chosen: a light one has pauses, and its period takes
	// longer to end.
	LossLasts = 10 * time.Second

	// FullQueue is the wait from which a queue is full, as a share of the token timeout. Chosen: a fifth of the token's
	// retransmit timer.
	FullQueue = 0.05

	// QueueStands is how long a harmless queue must be full to be an episode. Chosen: most transfers have ended by then.
	QueueStands = 15 * time.Second

	// Stalled is the shortest stall, as a share of the token timeout. Measured: the token survives a shorter one.
	Stalled = 0.5

	// LinkStaysDown is when a flap has become a dead link. Derived: knet needs three pongs to use a link again.
	LinkStaysDown = 10 * time.Second

	// Apart is the shortest pause between two episodes. Chosen: bulletins and signs lag by up to 3 s.
	Apart = 5 * time.Second
)

// What is unusual for a path.
const (
	// UnusualDelay is the default for how far the mean round trip or its spread must lie above the usual, besides being
	// twice that. Chosen: the limit of a common rule on a ping.
	UnusualDelay = 20 * time.Millisecond

	// UnusualFor is the time over which round trips are judged, and for which they must then stay that high. Chosen: most
	// transfers have ended by then.
	UnusualFor = time.Minute

	// UsualDays is the number of days whose worst minutes give the usual. Chosen: a week has each kind of day.
	UsualDays = 7

	// GrowsBy is the factor by which the distance from the usual must rise to count as growth. Chosen: the figures of a
	// steady line vary less.
	GrowsBy = 1.25

	// SteadyAfter is how long round trips must not grow to be steady, at least, or else for as long as they have grown.
	// Chosen: a line may get worse in steps.
	SteadyAfter = 10 * time.Minute

	// LatestSteady limits that time. Chosen: a line that falls within half a day grows faster.
	LatestSteady = 3 * time.Hour

	// BecomesUsual is when steady round trips become the usual. Chosen: everybody has seen the warning by then.
	BecomesUsual = 24 * time.Hour
)

// What is a cut.
const (
	// LatestCut limits the wait for a cut, which is the token timeout. Chosen: a fence is about 60 s away.
	LatestCut = 10 * time.Second

	// RingStuck is the share of the consensus timeout after which a ring that has not formed is about to split. Measured:
	// a harmless gap can take two thirds of it, and a split comes at its end.
	RingStuck = 0.8
)

// What raises a level. Rates are token losses per hour.
const (
	// FailingLoss is the default loss from which a link is no spare. Chosen: it would cost tokens as the last link.
	FailingLoss Packets = 0.01

	// ByChance is how many standard deviations a young count must lie above that limit. Chosen.
	ByChance = 3

	// WellCounted is when a count is no longer young. Chosen: 1 % is then known to a tenth.
	WellCounted = 10 * time.Minute

	// Weekly is the rate from which a place is costly. Chosen: once a week.
	Weekly = 1.0 / (7 * 24)

	// WellWatched is when the best estimate counts, if it is Leeway times the limit. Measured: the interval of a
	// forecast hardly narrows after that.
	WellWatched = 45 * time.Minute

	// EveryMinute is the rate from which a place is urgent. Measured: splits begin at a few token losses a minute.
	EveryMinute = 60.0

	// CountedOver is the time over which that rate is counted. Chosen: five losses are no chance.
	CountedOver = 5 * time.Minute

	// LossSoon is the time within which a forecast without a place must expect a lost token to give At risk. Chosen.
	LossSoon = 4 * time.Hour

	// WorseBy is how many times worse than was told a place must be to be urgent. Chosen: estimates vary sixfold.
	WorseBy = 10
)

// When a level falls.
const (
	// Calm is how long episodes must stay away at least. Chosen: HA needs that long to settle.
	Calm = time.Minute

	// LongestCalm is how long at most, and for how long episodes are remembered. Chosen: replications and backups
	// return within it.
	LongestCalm = time.Hour

	// Recurs is the number of episodes from which the next is expected. Chosen: two may be planned work.
	Recurs = 3

	// TokenCounts is how long a lost token counts, unless its fault is seen to end. Chosen: nothing shows that gaps,
	// flaps or stalls have ended.
	TokenCounts = 10 * time.Minute

	// StatusHolds is how long a better state or another recommended action waits before the cluster status shows it.
	// Measured: most states that did not last ended within 2 s.
	StatusHolds = 5 * time.Second

	// Leeway is the factor by which a rate must fall below its limit. Measured: estimates of one line vary that much.
	Leeway = 3

	// LossLeeway is how far loss must fall below the limit for a spare link. Chosen: half of the step of its setting.
	LossLeeway Packets = 0.005
)

// When a message is due.
const (
	// WarnAfter is the wait of a costly place. Measured: a slow fault has its place, figure and cure by then.
	WarnAfter = 30 * time.Second

	// PageAfter is the wait of a rate that is urgent. Chosen: a single burst has left the figures by then.
	PageAfter = 10 * time.Second

	// HAVerdictWithin is how long a page about new packet loss on one of several links waits while HA is armed. Measured: the
	// page about a link that is too unreliable for HA comes within 12 s, and replaces it.
	HAVerdictWithin = 15 * time.Second

	// LastSpareAfter is the wait of a link that is down or lossy, if only one other works and HA is armed. Chosen: the
	// next failure fences nodes, and somebody may be about to restart the second switch.
	LastSpareAfter = 2 * time.Minute

	// ForgottenAfter is the wait of disarmed HA, a node in maintenance, a member whose agent is away, and emergency timers
	// that are no longer needed. Chosen: planned work takes less.
	ForgottenAfter = time.Hour

	// NoSpareAfter is the wait of any other warning. Chosen: a switch has restarted by then.
	NoSpareAfter = 10 * time.Minute

	// ClearAfter is how long a ring must be sound for an all-clear. Chosen: the bulletins have confirmed it by then.
	ClearAfter = 4 * time.Second

	// LastLinkClearAfter is how long HA must not depend on a link that is too bad for it. Derived: every LRM has renewed its
	// watchdog by then.
	LastLinkClearAfter = 10 * time.Second

	// LineClearAfter is how long it must be sound while loss or a queue on its last link is urgent. Chosen: such a line
	// splits the ring again within that time.
	LineClearAfter = 30 * time.Second

	// StallClearAfter is how long it must be sound after a stall. Chosen: an overloaded host stalls again within that time.
	StallClearAfter = 30 * time.Second

	// OutlastsStalls is how long a lost member or quorum must last to be news after stalls have made the cluster unstable.
	// Chosen: a countdown has its own news before that.
	OutlastsStalls = 45 * time.Second

	// RenewsWithin is how long a countdown is no news after the ring has become whole. Derived: one round of the LRM.
	RenewsWithin = 10 * time.Second

	// NearFence is the time left from which a countdown is news at once. Chosen: a short cut ends before that.
	NearFence = 30 * time.Second

	// StartsWithin is how long a new agent takes an alarm for one that may have been told. Chosen: it has read everything by then.
	StartsWithin = 10 * time.Second

	// ResultFirst is how long a guess about quorum waits for the result that replaces it. Chosen: both would otherwise
	// arrive together.
	ResultFirst = 1500 * time.Millisecond

	// CorrectsWithin is how long after a result a different one is always news. Chosen: the bulletins of its side have arrived by then.
	CorrectsWithin = 3 * time.Second

	// FencesTogether is how long the message about a fence waits for the next one. Derived: the LRMs of a site renew their
	// watchdogs within 10 s of each other.
	FencesTogether = 15 * time.Second

	// RestartsApart is how much later than the sender of a message another node may see that guests run again. Derived: three
	// rounds of pvestatd and of the agent's readings.
	RestartsApart = 30 * time.Second

	// OutlastsAfter is how long a fault must be seen after another node has closed its alert, to open it again. Derived: an
	// agent that was paused needs up to 10 s to read everything anew.
	OutlastsAfter = 12 * time.Second

	// ReopenEvery is the least time between two such messages. Chosen.
	ReopenEvery = 5 * time.Minute

	// UpdateEvery is the least time between a message and other news about its alert. Chosen.
	UpdateEvery = 10 * time.Minute
)

// How the agents agree on one message. A bulletin usually reaches the others within 0.8 s.
const (
	// SeenApart is how much later than the sender of a message another node may see the same thing. Chosen: bulletins and
	// signs lag by up to 3 s.
	SeenApart = 5 * time.Second

	// CrossedWithin is how long an all-clear of another node may be on its way while the danger comes back. Derived: two bulletins.
	CrossedWithin = 2 * time.Second

	// ListenFor is how long an agent first receives what others have sent, after its start or a pause. Derived: three bulletins.
	ListenFor = 3 * time.Second

	// StoodStill is the time between two updates that counts as such a pause. Chosen: they come several times a second.
	StoodStill = 1500 * time.Millisecond

	// StepIn is the wait for each agent that precedes this one. Derived: a call and three bulletins.
	StepIn = 3 * time.Second

	// ClaimFor is how long an agent that steps in announces its message first. Derived: one bulletin, and a second if that is lost.
	ClaimFor = 1500 * time.Millisecond

	// YieldFor is the wait for another agent that has announced the message. Chosen: most calls have ended by then.
	YieldFor = 30 * time.Second

	// EndAfter is the wait of the message about an end. Chosen: all nodes agree on it by then.
	EndAfter = 5 * time.Second

	// OverWithin is how long after an end its message is sent at the latest. Derived: EndAfter and the turns of eight agents.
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

	// MaxMessages is how many the agents that hear each other send to a receiver within Window, besides those that always
	// pass. Chosen: a person reads no more.
	MaxMessages = 6

	// Window is the time over which alarms and messages are counted. Chosen.
	Window = 10 * time.Minute

	// VitalAfter is when a lost quorum, a lost member or a countdown is news in any phase. Derived: that leaves half a minute to prevent a fence.
	VitalAfter = 20 * time.Second
)

// CutAfter returns how long a silence must last to be a cut. A setting can only shorten that; zero means none.
func CutAfter(token, setting time.Duration) time.Duration {
	if setting > 0 {
		return min(token, LatestCut, setting)
	}

	return min(token, LatestCut)
}
