package explain

import "github.com/quorumwatch/quorumwatch/corosync/logs"

// trait is a property of a kind of message. A kind that is neither ignored, harmless nor aside means trouble, so a new
// kind in the catalogue never passes for normal.
type trait uint8

const (
	ignored  trait = 1 << iota // it plays no part, and is not kept
	harmless                   // healthy clusters log it
	aside                      // it is worth showing, but no fault of the cluster by itself
	atStart                    // it is harmless while Corosync or pmxcfs start or stop, or a node is added
	repeats                    // it comes in floods, which are counted
	toggles                    // it can come twice within a second, with its opposite in between
)

// bootsEarly is the kind of the last line of a boot if the next boot seems to begin before it.
const bootsEarly logs.Kind = "boots-early"

var traits = map[logs.Kind]trait{
	logs.Routine: ignored, logs.Guest: ignored, logs.BridgePort: ignored, logs.Suppressed: ignored,
	logs.ServiceStarts: ignored, logs.ServiceStarted: ignored, logs.ServiceStops: ignored, logs.ServiceStopped: ignored,
	logs.ServiceFailed: ignored, logs.LinkAddress: ignored, logs.LinkMTU: ignored,
	logs.GlobalMTU: ignored, logs.Slow: ignored, logs.ClockWrong: ignored, logs.HACommand: ignored,
	logs.PmxcfsVerified: ignored,

	logs.Boot:             harmless | toggles,
	logs.KernelStart:      harmless,
	logs.CorosyncStart:    harmless,
	logs.ConfigReload:     harmless,
	logs.ConfigLoaded:     harmless,
	logs.ConfigWritten:    harmless,
	logs.Members:          harmless | toggles,
	logs.Synchronized:     harmless | toggles,
	bestLink:              harmless | toggles,
	deviceStops:           harmless,
	corosyncUnloads:       harmless,
	syncBegins:            harmless,
	logs.ServiceDied:      harmless | repeats,
	guestMoves:            harmless,
	guestRuns:             harmless,
	guestWaits:            harmless | repeats,
	journalStarts:         harmless,
	logs.LinkReset:        harmless,
	logs.WaitsForDevice:   harmless | toggles,
	logs.PmxcfsStart:      harmless,
	logs.PmxcfsMembers:    harmless,
	logs.PmxcfsSync:       harmless | toggles,
	logs.PmxcfsSynced:     harmless | toggles,
	logs.LockAcquired:     harmless,
	logs.WatchdogOpened:   harmless,
	logs.WatchdogArmed:    harmless,
	logs.WatchdogDisarmed: harmless,
	logs.WatchdogOther:    harmless,
	logs.CarrierUp:        harmless,
	logs.ResetReason:      harmless,

	logs.QuorumGained:       aside | atStart | toggles,
	logs.PmxcfsQuorum:       aside | atStart | toggles,
	logs.LinkUp:             aside | atStart,
	logs.PmxcfsStop:         aside | atStart,
	logs.Retransmit:         aside | repeats,
	logs.ClientDenied:       aside | repeats,
	logs.ClientWaits:        aside | repeats,
	logs.Segfault:           aside | repeats,
	logs.CarrierDown:        aside | atStart,
	logs.BondPortDown:       aside | atStart,
	logs.ClockUnstable:      aside,
	logs.StorageUnreachable: aside | repeats,
	logs.TaskFailed:         aside | repeats,
	logs.DiskNearlyFull:     aside,
	logs.WatchdogBusy:       aside,
	noDevice:                aside,
	remark:                  aside | repeats,

	logs.QuorumLost:        toggles,
	logs.PmxcfsNoQuorum:    toggles,
	logs.NoLinks:           atStart,
	logs.WaitsForAll:       atStart | repeats,
	logs.KnetDiscards:      atStart | repeats,
	logs.PmxcfsNoCorosync:  atStart | repeats,
	logs.PmxcfsAbsent:      atStart | repeats,
	logs.PmxcfsWaits:       atStart | repeats,
	logs.PmxcfsWriteFailed: atStart | repeats,
	logs.WriteFailed:       atStart | repeats,
	logs.WriteNoQuorum:     repeats,
	logs.WriteTimeout:      repeats,
	logs.TokenLate:         repeats,
	logs.AuthKey:           repeats,
	logs.ForeignPacket:     repeats,
	logs.CannotForm:        repeats,
	logs.MTUMismatch:       repeats,
	logs.MTUSearchFailed:   repeats,
	logs.KnetError:         repeats,
	logs.SendFailed:        repeats,
	logs.AddressUnknown:    repeats,
	logs.DeviceUnreachable: repeats,
	logs.DeviceRefused:     repeats,
	logs.DeviceClientLost:  repeats,
	logs.PmxcfsDisk:        repeats,
	logs.WatchdogNotFed:    repeats,
	logs.SBDWarning:        repeats,
	logs.CardHangs:         repeats,
	logs.Loop:              repeats,
	logs.HardwareError:     repeats,
	logs.ClockStepped:      repeats,
	logs.DiskError:         repeats,
	logs.KernelWarning:     repeats,
	logs.NotReady:          atStart | repeats,
	effect:                 atStart | repeats,
	memoryPressure:         repeats,
	diskUnwritable:         repeats,
	pmxcfsGivesUp:          repeats,
}

// is reports whether a kind has one of the traits.
func is(kind logs.Kind, t trait) bool { return traits[kind]&t != 0 }

// Values in messages on which decisions rest.
const (
	lrmActive      = "active"
	lrmLostLock    = "lost_agent_lock"
	crmLostLock    = "lost_manager_lock"
	nodeUnknown    = "unknown"
	nodeFence      = "fence"
	peerLost       = "lost"
	voteDenied     = "NACK"
	agentLockStart = "ha_agent_"
	agentLockEnd   = "_lock"
)

// daemon returns the part of the cluster that logged the sign.
func (s *sign) daemon() logs.Daemon { return logs.DaemonOf(s.Program) }

// lostOwnLock reports whether the node's LRM could not renew its lock. The CRM logs the same about other nodes' locks.
func (s *sign) lostOwnLock() bool { return s.Kind == logs.LockLost && s.daemon() == logs.LRM }
