package text

import "fmt"

// Guard runs a view of a report, and returns its panic as an error. The views rely on what a real agent never gets wrong,
// but a report comes from another host.
func Guard(show func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("its report cannot be shown: %v", cause)
		}
	}()

	return show()
}

// guarded returns the row after read has filled it. If read panics, it returns the row as it was, with the reason.
func guarded(row OverviewRow, read func(*OverviewRow)) OverviewRow {
	filled := row
	err := Guard(func() error {
		read(&filled)
		return nil
	})
	if err != nil {
		row.Why = err.Error()
		return row
	}

	return filled
}
