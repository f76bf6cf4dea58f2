package judge

import (
	"cmp"
	"slices"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/incident"
	"github.com/quorumwatch/quorumwatch/checker/judge/describe"
	"github.com/quorumwatch/quorumwatch/checker/judge/facts"
	"github.com/quorumwatch/quorumwatch/checker/outage"
)

// A diagnosis is one situation of the cluster: when it holds, what it is called, and what to do.
type diagnosis struct {
	name  checker.Diagnosis
	state checker.Safety

	// ground is the reason code. If it is empty, the code comes from the symptom or from the predicted next failure.
	ground checker.ReasonCode

	// holds reports whether the diagnosis applies, and may assume that no earlier row does. says returns the headline.
	holds func(*situation) bool
	says  func(*situation) facts.Headline

	// about returns the incident that the headline is about. If about is nil or returns nil, the most urgent incident is used.
	about func(*situation) *checker.Incident

	// step returns the recommended action, given the action of that incident. If step is nil, the incident's action is used while
	// its fault lasts.
	step func(*situation, incident.Instruction) incident.Instruction
}

// diagnose returns the first row that holds.
func (s *situation) diagnose() *diagnosis {
	return &diagnoses[slices.IndexFunc(diagnoses, func(d diagnosis) bool { return d.holds(s) })]
}

// diagnoses is ordered by precedence: present dangers, then missing data, then risks, then recovery. The last row always holds.
var diagnoses = []diagnosis{
	{
		name: checker.DiagnosisForced, state: checker.NotSafe,
		holds: func(s *situation) bool { return s.Danger.Has(outage.Forced) },
		says:  func(s *situation) facts.Headline { return s.summing(describe.ForcedClauses(s.Facts)) },
		about: func(s *situation) *checker.Incident {
			return cmp.Or(s.dividing, s.ofKind(incident.KindForcedQuorum), s.incidentWith(func(i checker.Incident) bool { return i.Forced() }))
		},
		step: func(s *situation, _ incident.Instruction) incident.Instruction {
			return describe.ForcedInstruction(s.Facts)
		},
	},
	{
		name: checker.DiagnosisOwnCountdown, state: checker.NotSafe,
		holds: (*situation).resetsWithoutCut,
		says:  (*situation).countdownHeadline,
		about: (*situation).ofCountdown,
		step:  (*situation).forCountdown,
	},
	{
		name: checker.DiagnosisHALink, state: checker.NotSafe, ground: checker.ReasonHALink,
		holds: func(s *situation) bool {
			return s.Danger.Has(outage.BadLink) && s.counting == nil && !hasSides(s.Facts) && !s.inquorate()
		},
		says:  (*situation).lastLinkHeadline,
		about: ofKind(incident.KindHALink),
	},
	{
		name: checker.DiagnosisRepaired, state: checker.NotSafe,
		holds: (*situation).onlyWaits,
		says:  (*situation).repairedHeadline,
		step:  always(incident.ActionAwaitRing),
	},
	{
		name: checker.DiagnosisCorosyncGone, state: checker.NotSafe,
		holds: func(s *situation) bool { return s.departure != nil },
		says: func(s *situation) facts.Headline {
			return s.summing(departureClauses(s.Facts, s.departure, s.report.Incidents))
		},
		step: (*situation).forMissingNodes,
	},
	{
		name: checker.DiagnosisSplit, state: checker.NotSafe,
		holds: func(s *situation) bool { return hasSides(s.Facts) && s.Split.Decided() },
		says:  (*situation).sidesHeadline,
		step:  (*situation).forMissingNodes,
	},
	{
		name: checker.DiagnosisCutComing, state: checker.NotSafe,
		holds: func(s *situation) bool { return hasSides(s.Facts) },
		says:  (*situation).sidesHeadline,
		step:  (*situation).forMissingNodes,
	},
	{
		name: checker.DiagnosisUnsettled, state: checker.NotSafe,
		holds: func(s *situation) bool { return s.Split != nil },
		says:  (*situation).unsettledHeadline,
	},
	{
		name: checker.DiagnosisCountdown, state: checker.NotSafe,
		holds: shows(checker.ReasonReset),
		says:  (*situation).countdownHeadline,
		about: (*situation).ofCountdown,
		step:  (*situation).forCountdown,
	},
	{
		name: checker.DiagnosisNoQuorum, state: checker.NotSafe,
		holds: func(s *situation) bool { return s.inquorate() && !s.joins() },
		says:  (*situation).noQuorumHeadline,
	},
	{
		name: checker.DiagnosisForming, state: checker.NotSafe,
		holds: shows(checker.ReasonForming),
		says:  saying("Corosync has lost its token, and the ring is forming again"),
	},
	{
		name: checker.DiagnosisLost, state: checker.NotSafe,
		holds: shows(checker.ReasonLost),
		says:  (*situation).lostHeadline,
	},
	{
		name: checker.DiagnosisPeerNoQuorum, state: checker.NotSafe,
		holds: func(s *situation) bool { return s.unsafe == checker.ReasonNoQuorum && !s.joins() },
		says: func(s *situation) facts.Headline {
			who := checker.SubjectOf(facts.PeersWith(s.Facts, facts.MemberWithoutQuorum))
			return facts.Headline{Reason: checker.Statement{Who: who, Verb: checker.LosesQuorum}.Text()}
		},
	},

	{
		name: checker.DiagnosisStandalone, state: checker.SafetyUnknown, ground: checker.ReasonNoCorosync,
		holds: func(s *situation) bool { return s.Standalone },
		says: func(s *situation) facts.Headline {
			return facts.HeadlineOf("this node is not in a cluster").So(standaloneDetail(s.Facts))
		},
	},
	{
		name: checker.DiagnosisNoCorosync, state: checker.SafetyUnknown, ground: checker.ReasonNoCorosync,
		holds: func(s *situation) bool {
			return !s.joins() && (!s.report.Corosync.Fresh || !s.report.Quorum.Known || s.Standing.Present == nil)
		},
		says: (*situation).noCorosyncHeadline,
	},
	{
		name: checker.DiagnosisLimit, state: checker.SafetyUnknown, ground: checker.ReasonLimit,
		holds: func(s *situation) bool { return s.Standing.Err != nil },
		says:  (*situation).limitHeadline,
	},
	{
		name: checker.DiagnosisChanging, state: checker.SafetyUnknown, ground: checker.ReasonNoCorosync,
		holds: func(s *situation) bool { return s.joins() || (s.Standing.Prospect == nil && !s.formsAsUsual()) },
		says:  saying("the membership is changing"),
	},

	// From here on the ring has quorum. It is either stable, or re-forming because of a known fault that causes token timeouts.
	{
		name: checker.DiagnosisLosingQuorum, state: checker.NotSafe, ground: checker.ReasonNoQuorum,
		holds: settled(func(s *situation) bool { return s.Standing.Status.State == checker.NotSafe }),
		says:  (*situation).exposedHeadline,
	},
	{
		name: checker.DiagnosisDisk, state: checker.AtRisk, ground: checker.ReasonHA,
		holds: settled(func(s *situation) bool { return describe.DiskStopsPmxcfs(s.Facts) }),
		says:  func(s *situation) facts.Headline { return conditionHeadline(describe.DiskConditions(s.Facts)[0]) },
		about: ofKind(incident.KindDisk),
	},
	{
		name: checker.DiagnosisReturning, state: checker.AtRisk, ground: checker.ReasonTokenLoss,
		holds: settled(func(s *situation) bool { return s.unstable != nil }),
		says:  func(s *situation) facts.Headline { return facts.Headline{Reason: s.unstable.Fault.Text} },
		about: func(s *situation) *checker.Incident { return s.unstable },
	},
	{
		name: checker.DiagnosisExposed, state: checker.AtRisk,
		holds: settled(func(s *situation) bool { return s.Standing.Status.State == checker.AtRisk }),
		says:  (*situation).exposedHeadline,
		about: pending,
	},
	{
		name: checker.DiagnosisTokenAtRisk, state: checker.AtRisk, ground: checker.ReasonTokenLoss,
		holds: func(s *situation) bool { return s.threat != nil },
		says:  (*situation).threatHeadline,
		about: func(s *situation) *checker.Incident { return s.threat },
	},
	{
		name: checker.DiagnosisWorsening, state: checker.AtRisk, ground: checker.ReasonTokenLoss,
		holds: func(s *situation) bool { return s.worsening != nil },
		says: func(s *situation) facts.Headline {
			return facts.Headline{Reason: s.worsening.Title, Short: s.worsening.Fault.Text, Detail: describe.RiseRisk(s.worsening)}
		},
		about: func(s *situation) *checker.Incident { return s.worsening },
	},
	{
		name: checker.DiagnosisDevice, state: checker.AtRisk, ground: checker.ReasonDevice,
		holds: func(s *situation) bool { return len(s.Standing.Present.NoDevice)+len(lossyToDevice(s.Facts)) > 0 },
		says:  (*situation).lostDeviceHeadline,
		about: pending,
	},
	{
		name: checker.DiagnosisHAStuck, state: checker.AtRisk, ground: checker.ReasonHA,
		holds: func(s *situation) bool { return describe.StuckDaemon(s.Facts) != "" },
		says: func(s *situation) facts.Headline {
			return conditionHeadline(describe.Condition{Account: describe.HAAccount(s.Facts, describe.StuckWaits(s.Facts, describe.StuckDaemon(s.Facts)))})
		},
		about: func(s *situation) *checker.Incident { return s.ofKind(describe.StuckDaemon(s.Facts).Kind()) },
	},
	{
		name: checker.DiagnosisDisarmed, state: checker.AtRisk, ground: checker.ReasonHA,
		holds: func(s *situation) bool { return s.Protection.Disarmed.Forgotten() },
		says: func(s *situation) facts.Headline {
			return conditionHeadline(describe.Condition{Account: describe.DisarmedAccount(s.Facts)})
		},
		about: ofKind(incident.KindHADisarmed),
	},
	{
		name: checker.DiagnosisStorage, state: checker.AtRisk, ground: checker.ReasonHA,
		holds: func(s *situation) bool { return len(facts.StaleStatuses(s.Facts)) > 0 },
		says:  func(s *situation) facts.Headline { return conditionHeadline(describe.StorageConditions(s.Facts)[0]) },
		about: ofKind(incident.KindStorage),
	},
	{
		name: checker.DiagnosisLastPort, state: checker.AtRisk, ground: checker.ReasonNextFailure,
		holds: func(s *situation) bool { return describe.OnLastPort(s.Facts) },
		says: func(s *situation) facts.Headline {
			return conditionHeadline(describe.PortCondition(s.Facts, describe.FaultyPorts(s.Facts)))
		},
		about: ofKind(incident.KindPort),
	},
	{
		name: checker.DiagnosisGuestsDown, state: checker.AtRisk, ground: checker.ReasonHA,
		holds: func(s *situation) bool { return facts.AwaitedGuests(s.Facts) > 0 },
		says:  (*situation).guestsDownHeadline,
		about: pending,
		step:  (*situation).forGuests,
	},
	{
		name: checker.DiagnosisUnobserved, state: checker.SafetyUnknown, ground: checker.ReasonUnobserved,
		holds: func(s *situation) bool { return s.Standing.Status.State == checker.SafetyUnknown },
		says:  func(s *situation) facts.Headline { return s.Standing.Status.Headline },
		about: (*situation).firstOrLapse,
	},
	{
		name: checker.DiagnosisEased, state: checker.AtRisk, ground: checker.ReasonCalm,
		holds: func(s *situation) bool { return s.eased != nil || (s.ended != nil && s.faultRemains()) },
		says:  (*situation).easedHeadline,
		about: func(s *situation) *checker.Incident { return cmp.Or(s.eased, s.pending) },
		step:  (*situation).forRemainingFault,
	},
	{
		name: checker.DiagnosisEnded, state: checker.Recovering, ground: checker.ReasonCalm,
		holds: func(s *situation) bool { return s.ended != nil },
		says:  (*situation).endedHeadline,
		step:  always(incident.ActionFindCause),
	},
	{
		name: checker.DiagnosisForecast, state: checker.AtRisk, ground: checker.ReasonTokenLoss,
		holds: func(s *situation) bool { return s.forecast() != nil },
		says:  func(s *situation) facts.Headline { return facts.Headline{Reason: s.forecast().Title} },
	},
	{
		name: checker.DiagnosisSafe, state: checker.Safe, ground: checker.ReasonNone,
		holds: func(*situation) bool { return true },
		says:  (*situation).safeHeadline,
		about: (*situation).firstOrLapse,
		step:  asAsked,
	},
}

func shows(symptom checker.ReasonCode) func(*situation) bool {
	return func(s *situation) bool { return s.unsafe == symptom }
}

// settled restricts a row to times at which the next failures could be predicted, which needs a stable membership.
func settled(holds func(*situation) bool) func(*situation) bool {
	return func(s *situation) bool { return s.Standing.Prospect != nil && holds(s) }
}

func saying(reason string) func(*situation) facts.Headline {
	return func(*situation) facts.Headline { return facts.HeadlineOf("%s", reason) }
}

func ofKind(kind incident.Kind) func(*situation) *checker.Incident {
	return func(s *situation) *checker.Incident { return s.ofKind(kind) }
}

func pending(s *situation) *checker.Incident { return s.pending }

func always(action incident.Action) func(*situation, incident.Instruction) incident.Instruction {
	return func(*situation, incident.Instruction) incident.Instruction {
		return incident.Instruction{Action: action}
	}
}

func asAsked(_ *situation, asked incident.Instruction) incident.Instruction { return asked }
