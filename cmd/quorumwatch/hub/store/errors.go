package store

import (
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"
	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/quorumwatch/quorumwatch/internal/manual"
)

// ErrNotFound means that something does not exist, or that the caller may not see it.
var ErrNotFound = errors.New("not found")

// Error is a request that the store refuses, with a hint for the person who made it.
type Error struct{ Reason, Hint string }

func (e *Error) Error() string { return e.Reason }

// Hints returns what to do about the error.
func (e *Error) Hints() []string { return []string{e.Hint} }

// ErrTooOften is part of the error for an upload past the hourly limit.
var ErrTooOften = errors.New("too many uploads")

// openError is the reason why a database cannot be opened.
type openError struct {
	database string // This is the name of the file, or "PostgreSQL": a URL may contain a password.
	err      error
}

func (e *openError) Error() string { return fmt.Sprintf("database %s: %v", e.database, e.err) }
func (e *openError) Unwrap() error { return e.err }

// Hints returns what to do about the error.
func (e *openError) Hints() []string {
	switch {
	case errors.Is(e.err, ErrNewer):
		return []string{"nothing was changed; run the newer version, or restore a backup from before the upgrade"}
	case errors.Is(e.err, ErrDamaged):
		return []string{"nothing was changed; restore a backup, or see \"Database\" in " + manual.Page("hub.md")}
	}
	return nil
}

// hasCode reports whether err has one of the primary result codes of SQLite, or one of the SQLSTATEs of PostgreSQL.
func hasCode(err error, codes []int, states []string) bool {
	if e, ok := errors.AsType[*sqlite.Error](err); ok {
		return slices.Contains(codes, e.Code()&0xff)
	}
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains(states, e.Code)
}

// IsFull reports whether a write failed because the disk of the database is full.
func IsFull(err error) bool { return hasCode(err, []int{sqlite3.SQLITE_FULL}, []string{"53100"}) }

// isBusy reports whether another connection holds the lock of an SQLite file.
func isBusy(err error) bool { return hasCode(err, []int{sqlite3.SQLITE_BUSY}, nil) }

// asDamage adds ErrDamaged to the error of a correct query if a page is invalid, or a table or column is missing.
func asDamage(err error) error {
	codes := []int{sqlite3.SQLITE_ERROR, sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB}
	states := []string{"42P01", "42703", "XX001", "XX002"}
	if hasCode(err, codes, states) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}
