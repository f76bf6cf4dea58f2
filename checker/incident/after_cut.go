package incident

import "time"

// A repaired line may fill with its backlog, or lose packets. That fault has the key of the cut, and so shares its incident.
// This file keeps it from inheriting the severity of the cut, whose calm period can last many minutes.

// followRepair notes when loss or a queue takes over from a cut that has had its all-clear.
func (i *Incident) followRepair(now time.Time) {
	const allClearSentIn = 10 * time.Second

	if i.Alarm.Clear.IsZero() || i.Alarm.Clear.Equal(now) {
		i.splitByCut = i.Alarm.Divided && i.Cause == Cut
		return
	}

	slowFault := i.Cause.Random() && now.Sub(i.signed) < breakFor
	if i.splitByCut && slowFault && now.Sub(i.Alarm.Clear) >= allClearSentIn {
		i.splitByCut, i.repairedAt = false, i.Alarm.Clear
	}
}

// pagedLately reports whether the present fault has had critical evidence in the calm period.
func (i *Incident) pagedLately(now time.Time) bool {
	return i.Paged.After(i.repairedAt) && now.Sub(i.Paged) < i.Calm.Duration()
}
