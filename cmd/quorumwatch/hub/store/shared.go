package store

import (
	"context"
	"database/sql"
	"fmt"
	"math"
)

// SharedReport is what an administrator learns of a report that others than its owner can open.
type SharedReport struct {
	Report
	Readable bool // The administrator may open it. Otherwise it has no cluster, node, title, severity or size.
}

// shared returns the condition that others than its owner can open a report.
func shared() string { return "(audience <> 'private' OR " + linked() + ")" }

// SharedFilter selects shared reports. It cannot select by content, which a search would reveal.
type SharedFilter struct {
	Name   string // of the owner or the audience
	ID     ID     // The report with this ID matches, too.
	Before ID     // If it is not 0, the reports are older than that one.
}

// SharedReports returns up to limit shared reports of all accounts, newest first.
func (s *Store) SharedReports(ctx context.Context, admin string, f SharedFilter, limit int) ([]SharedReport, error) {
	if f.Before == 0 {
		f.Before = math.MaxInt64
	}

	match, args := "id < $2", []any{admin, int64(f.Before)}
	if f.Name != "" || f.ID != 0 {
		match += " AND (owner = $3 OR audience = $3 OR id = $4)"
		args = append(args, clean(f.Name), int64(f.ID))
	}

	return query(ctx, s, scanShared, fmt.Sprintf("SELECT %s, %s, %s FROM reports WHERE %s AND %s ORDER BY id DESC LIMIT %d",
		columns, linked(), visible, shared(), match, limit), args...)
}

// SharedReport returns one shared report of any account.
func (s *Store) SharedReport(ctx context.Context, admin string, id ID) (SharedReport, error) {
	if id == 0 {
		return SharedReport{}, ErrNotFound
	}
	return one(s.SharedReports(ctx, admin, SharedFilter{ID: id}, 1))
}

func scanShared(scan func(...any) error, r *SharedReport) error {
	err := scanReport(func(fields ...any) error { return scan(append(fields, &r.Readable)...) }, &r.Report)
	if !r.Readable {
		r.Report = Report{ID: r.ID, Owner: r.Owner, Audience: r.Audience, Linked: r.Linked}
	}
	return err
}

// Withdraw makes a report of any account private, and revokes its links. It deletes a report of a removed account, which
// nobody could open afterwards.
func (s *Store) Withdraw(ctx context.Context, id ID) error {
	return s.transact(ctx, func(tx *sql.Tx) error {
		if err := exec(ctx, tx, "UPDATE reports SET audience = 'private' WHERE id = $1", int64(id)); err != nil {
			return err
		}
		if _, err := tx.ExecContext(ctx, "DELETE FROM tokens WHERE report = $1", int64(id)); err != nil {
			return err
		}
		_, err := tx.ExecContext(ctx, "DELETE FROM reports WHERE id = $1 AND owner = $2", int64(id), Removed)
		return err
	})
}
