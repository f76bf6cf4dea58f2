package store

import (
	"context"
	"database/sql"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"
)

//go:embed migrations/1.sql
var migration1 string

// migrations are the statements that lead from each format to the next; the first makes format 1 in an empty database.
// A released migration never changes. They are written for SQLite, and translated for PostgreSQL.
var migrations = []string{migration1}

// tables lists the columns that the queries use in the newest format.
var tables = []struct{ name, columns string }{
	{"accounts", "name, password, subject, role"},
	{"members", "team, name"},
	{"reports", columns},
	{"documents", "report, body"},
	{"terms", "term, report"},
	{"tokens", "hash, owner, scope, name, audience, report, expires"},
	{"audit", "at, who, address, action, subject"},
}

// formatTable has one row with the number of the format. A database with the hub's tables but without this one has
// format 1.
const formatTable = "hub_format"

// Reasons why a database is not used. The hub leaves such a database as it is.
var (
	ErrNewer   = errors.New("written by a newer quorumwatch")
	ErrDamaged = errors.New("damaged, or not the database of a hub")
)

// migrate brings the database to the format after the last of steps. It changes all or nothing.
func (s *Store) migrate(ctx context.Context, steps []string) error {
	return s.transact(ctx, func(tx *sql.Tx) error {
		if s.postgres {
			// Several hubs may start at the same time.
			if _, err := tx.ExecContext(ctx, "SELECT pg_advisory_xact_lock(5412)"); err != nil {
				return err
			}
		}

		format, numbered, err := s.storedFormat(ctx, tx)
		if err != nil {
			return err
		}
		if format > len(steps) {
			return newer(format, len(steps))
		}
		s.created = format == 0

		statements := slices.Clone(steps[format:])
		if !numbered {
			statements = append(statements, "CREATE TABLE "+formatTable+" (version INTEGER NOT NULL)")
		}
		if len(statements) > 0 {
			statements = append(statements,
				"DELETE FROM "+formatTable,
				fmt.Sprintf("INSERT INTO %s (version) VALUES (%d)", formatTable, len(steps)))
		}

		for _, text := range statements {
			if s.postgres {
				text = forPostgres.Replace(text)
			}
			if _, err := tx.ExecContext(ctx, text); err != nil {
				return fmt.Errorf("migrating from format %d to %d: %w", format, len(steps), err)
			}
		}

		return checkTables(ctx, tx)
	})
}

var forPostgres = strings.NewReplacer("INTEGER", "BIGINT", " WITHOUT ROWID", "")

func newer(format, known int) error {
	return fmt.Errorf("%w: it has format %d, and this version reads up to %d", ErrNewer, format, known)
}

// storedFormat returns the format of the database, 0 if it has none of the hub's tables, and whether the number is stored.
func (s *Store) storedFormat(ctx context.Context, tx *sql.Tx) (format int, numbered bool, err error) {
	exists := func(table string) (found bool, err error) {
		text := "SELECT count(*) > 0 FROM sqlite_schema WHERE type = 'table' AND name = $1"
		if s.postgres {
			text = "SELECT to_regclass($1) IS NOT NULL"
		}
		err = tx.QueryRowContext(ctx, text, table).Scan(&found)
		return found, err
	}

	if numbered, err = exists(formatTable); err != nil {
		return 0, false, err
	}
	if numbered {
		format, err = readFormat(ctx, tx)
		return format, true, err
	}

	for _, table := range tables {
		if found, err := exists(table.name); found || err != nil {
			return 1, false, err
		}
	}

	return 0, false, nil
}

// rowReader is the database or a transaction.
type rowReader interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// readFormat returns the stored number of the format.
func readFormat(ctx context.Context, db rowReader) (int, error) {
	var rows, format int
	err := db.QueryRowContext(ctx, "SELECT count(*), COALESCE(max(version), 0) FROM "+formatTable).Scan(&rows, &format)
	if err != nil {
		return 0, asDamage(err)
	}
	if rows != 1 || format < 1 {
		return 0, fmt.Errorf("%w: the table %s does not have one valid row", ErrDamaged, formatTable)
	}

	return format, nil
}

// checkTables returns ErrDamaged if a table or a column is missing.
func checkTables(ctx context.Context, db rowReader) error {
	for _, table := range tables {
		var rows int
		text := fmt.Sprintf("SELECT count(*) FROM (SELECT %s FROM %s LIMIT 1) AS sample", table.columns, table.name)
		if err := db.QueryRowContext(ctx, text).Scan(&rows); err != nil {
			return fmt.Errorf("table %s: %w", table.name, asDamage(err))
		}
	}

	return nil
}

// checkPages reads all pages of an SQLite file, and returns ErrDamaged if one is invalid.
func (s *Store) checkPages(ctx context.Context) error {
	var result string
	if err := s.db.QueryRowContext(ctx, "PRAGMA quick_check(1)").Scan(&result); err != nil {
		return asDamage(err)
	}
	if result != "ok" {
		return fmt.Errorf("%w: %s", ErrDamaged, strings.Join(strings.Fields(result), " "))
	}

	return nil
}

// CheckFormat returns ErrNewer if another hub has migrated the database since it was opened.
func (s *Store) CheckFormat(ctx context.Context) error {
	format, err := readFormat(ctx, s.db)
	if err == nil && format > len(migrations) {
		return newer(format, len(migrations))
	}

	return err
}

// Check returns an error unless the database responds, and has the format and the tables that this hub knows.
func (s *Store) Check(ctx context.Context) error {
	if err := s.CheckFormat(ctx); err != nil {
		return err
	}

	return checkTables(ctx, s.db)
}

// Created reports whether the database was empty when it was opened.
func (s *Store) Created() bool { return s.created }
