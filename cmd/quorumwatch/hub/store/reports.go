package store

import (
	"bytes"
	"compress/gzip"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/share"
)

// Report describes a stored document.
type Report struct {
	ID       ID     `json:"id"`
	Owner    string `json:"owner"`
	Audience string `json:"audience"`
	Cluster  string `json:"cluster"`
	Node     string `json:"node"`
	Title    string `json:"title"`
	Severity string `json:"severity"`
	Size     int    `json:"size"`   // of the document in bytes
	Linked   bool   `json:"linked"` // It has a link that has not expired.
}

// Uploaded returns the time of the upload.
func (r Report) Uploaded() time.Time { return date(int64(r.ID) >> randomBits) }

// Audiences of a report. Any other one is a group.
const (
	Private = "private" // only its owner
	Public  = "public"  // everybody, without an account

	ByLink = "link" // only of keys: the report is private, and the answer to the upload has a link to it
)

// ID identifies a report. It begins with the time of the upload.
type ID int64

// randomBits is the number of random bits in an ID, which distinguish reports of the same millisecond.
const randomBits = 20

func firstID(at time.Time) ID { return ID(at.UnixMilli() << randomBits) }

// ParseID reads an ID from its text form. It returns 0, which no report has, if the text is invalid.
func ParseID(text string) ID {
	n, err := strconv.ParseInt(text, 36, 64)
	if err != nil || n < 0 {
		return 0
	}
	return ID(n)
}

// String returns the form in URLs.
func (id ID) String() string { return strconv.FormatInt(int64(id), 36) }

// MarshalText returns the form in JSON.
func (id ID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// columns are the stored columns of a Report.
const columns = "id, owner, audience, cluster, node, title, severity, size"

// linked returns the condition that a report has a link that works now.
func linked() string {
	return fmt.Sprintf("EXISTS (SELECT 1 FROM tokens WHERE tokens.report = reports.id AND expires > %d)", time.Now().UnixMilli())
}

// selectReports returns the beginning of a query for scanReport. A table with the name reports must follow.
func selectReports() string { return "SELECT " + columns + ", " + linked() + " FROM " }

func scanReport(scan func(...any) error, r *Report) error {
	return scan(&r.ID, &r.Owner, &r.Audience, &r.Cluster, &r.Node, &r.Title, &r.Severity, &r.Size, &r.Linked)
}

// visible selects the reports that the account $1 may see; an empty name is a visitor without an account.
const visible = "(owner = $1 OR audience = 'public' OR audience IN (SELECT team FROM members WHERE name = $1))"

// Upload is a new report.
type Upload struct {
	Owner, Audience string
	Text            []byte          // the document as it was received
	Document        *share.Document // the same, decoded
	ASN             func(netip.Addr) uint32
	Limits
}

// Limits are the upload limits of an account.
type Limits struct {
	PerHour   int // maximum number of reports in an hour
	Megabytes int // maximum total size of its reports
}

// Add stores a report. It is on disk when Add returns.
func (s *Store) Add(ctx context.Context, u Upload) (Report, error) {
	var r Report
	if err := s.mayShare(ctx, u.Owner, u.Audience); err != nil {
		if refusal, ok := errors.AsType[*Error](err); ok {
			refusal.Hint = "this key shares its reports with that group: create another key, or ask an administrator to add you to the group again"
		}
		return r, err
	}
	err := s.transact(ctx, func(tx *sql.Tx) error {
		// This locks the account, so that its uploads are counted and stored one at a time, also by several hubs.
		if _, err := tx.ExecContext(ctx, "UPDATE accounts SET role = role WHERE name = $1", u.Owner); err != nil {
			return err
		}

		var recent, size int64
		row := tx.QueryRowContext(ctx, "SELECT COALESCE(sum(CASE WHEN id > $2 THEN 1 END), 0), COALESCE(sum(size), 0) FROM reports WHERE owner = $1",
			u.Owner, int64(firstID(time.Now().Add(-time.Hour))))
		if err := row.Scan(&recent, &size); err != nil {
			return err
		}
		if recent >= int64(u.PerHour) {
			reason := fmt.Sprintf("more than %d reports in an hour", u.PerHour)
			return errors.Join(ErrTooOften, &Error{reason, "upload fewer reports, or use another account"})
		}
		if size+int64(len(u.Text)) > int64(u.Megabytes)<<20 {
			return &Error{fmt.Sprintf("the reports of %s would exceed %d MB",
				u.Owner, u.Megabytes), "delete old reports, or ask an administrator for more space"}
		}
		var err error
		r, err = insert(ctx, tx, u, time.Now())
		return err
	})
	return r, err
}

func insert(ctx context.Context, tx *sql.Tx, u Upload, now time.Time) (Report, error) {
	d := u.Document.Report
	r := Report{
		ID: firstID(now) + ID(rand.Int64N(1<<randomBits)), Owner: u.Owner, Audience: u.Audience,
		Cluster: clean(u.Document.Cluster()), Node: clean(d.Node.Name), Title: clean(u.Document.Title()), Severity: d.Severity.String(), Size: len(u.Text),
	}
	_, err := tx.ExecContext(ctx, "INSERT INTO reports ("+columns+") VALUES ($1, $2, $3, $4, $5, $6, $7, $8)",
		int64(r.ID), r.Owner, r.Audience, r.Cluster, r.Node, r.Title, r.Severity, r.Size)
	if err != nil {
		return r, err
	}
	var body bytes.Buffer
	z := gzip.NewWriter(&body)
	_, _ = z.Write(u.Text) // a Buffer accepts everything
	_ = z.Close()
	if _, err := tx.ExecContext(ctx, "INSERT INTO documents (report, body) VALUES ($1, $2)", int64(r.ID), body.Bytes()); err != nil {
		return r, err
	}
	found := terms(u.Document, u.ASN)
	if len(found) == 0 {
		return r, nil
	}
	rows, args := make([]string, len(found)), []any{int64(r.ID)}
	for i, t := range found {
		rows[i], args = fmt.Sprintf("($%d, $1)", i+2), append(args, t)
	}
	_, err = tx.ExecContext(ctx, "INSERT INTO terms (term, report) VALUES "+strings.Join(rows, ", "), args...)
	return r, err
}

// clean makes untrusted text valid for every database, and truncates it to 200 characters.
func clean(text string) string {
	runes := []rune(strings.ReplaceAll(strings.ToValidUTF8(text, "�"), "\x00", ""))
	return string(runes[:min(len(runes), 200)])
}

// Search returns up to limit reports that match q and that the account may see, newest first. If before is not 0, they are older than that report.
//
// An index has the reports of each owner and audience in the order of their upload. So the query takes the newest matches from each of them.
func (s *Store) Search(ctx context.Context, account string, q Query, before ID, limit int) ([]Report, error) {
	first, last := ID(0), ID(math.MaxInt64)
	if !q.from.IsZero() {
		first = firstID(q.from)
	}
	if !q.to.IsZero() {
		last = firstID(q.to) - 1
	}
	if before > 0 {
		last = min(last, before-1)
	}
	filter, args := "id BETWEEN $1 AND $2", []any{int64(first), int64(last)}
	var few []string // queries for the reports of rare terms; combined into one IN list, because SQLite compares several lists pair by pair
	for _, p := range q.spans {
		rare, err := s.rare(ctx, p)
		if err != nil {
			return nil, err
		}
		match := fmt.Sprintf("term BETWEEN $%d AND $%d", len(args)+1, len(args)+2)
		if rare {
			few = append(few, "SELECT report FROM terms WHERE "+match)
		} else {
			filter += " AND EXISTS (SELECT 1 FROM terms WHERE report = id AND " + match + ")"
		}
		args = append(args, p.first, p.last)
	}
	if len(few) > 0 {
		filter += " AND id IN (" + strings.Join(few, " INTERSECT ") + ")"
	}
	groups, err := s.Groups(ctx, account)
	if err != nil {
		return nil, err
	}
	var parts []string
	for i, value := range append([]string{account, Public}, groups...) {
		column := "audience"
		if i == 0 {
			column = "owner"
		}
		args = append(args, value)
		parts = append(parts, fmt.Sprintf("SELECT * FROM (SELECT %s FROM reports WHERE %s = $%d AND %s ORDER BY id DESC LIMIT %d) AS part%d",
			columns, column, len(args), filter, limit, i))
	}
	newest := fmt.Sprintf("(%s) AS reports ORDER BY id DESC LIMIT %d", strings.Join(parts, " UNION "), limit)
	return query(ctx, s, scanReport, selectReports()+newest, args...)
}

// rare reports whether few terms are in a span. Then it is faster to look at their reports than at the newest ones.
func (s *Store) rare(ctx context.Context, p span) (bool, error) {
	const few = 30_000
	n, err := one(query(ctx, s, value[int],
		fmt.Sprintf("SELECT count(*) FROM (SELECT 1 FROM terms WHERE term BETWEEN $1 AND $2 LIMIT %d) AS found", few), p.first, p.last))
	return n < few, err
}

// Report returns a report that the account may see.
func (s *Store) Report(ctx context.Context, account string, id ID) (Report, error) {
	return one(query(ctx, s, scanReport, selectReports()+"reports WHERE "+visible+" AND id = $2", account, int64(id)))
}

// Document returns the document of a report as it was uploaded. The caller has checked who may see it.
func (s *Store) Document(ctx context.Context, id ID) ([]byte, error) {
	body, err := one(query(ctx, s, value[[]byte], "SELECT body FROM documents WHERE report = $1", int64(id)))
	if err != nil {
		return nil, err
	}
	z, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}

// Share changes who may see a report of the account: Private, Public or one of its groups.
func (s *Store) Share(ctx context.Context, account string, id ID, audience string) error {
	if err := s.mayShare(ctx, account, audience); err != nil {
		return err
	}
	return exec(ctx, s.db, "UPDATE reports SET audience = $3 WHERE owner = $1 AND id = $2", account, int64(id), audience)
}

// mayShare checks that an account can share reports with an audience.
func (s *Store) mayShare(ctx context.Context, account, audience string) error {
	groups, err := s.Groups(ctx, account)
	if err != nil || audience == Private || audience == Public || slices.Contains(groups, audience) {
		return err
	}
	return &Error{fmt.Sprintf("%s is not a member of a group %q", account, audience), "choose private, public or one of your groups"}
}

// Delete deletes a report of the account.
func (s *Store) Delete(ctx context.Context, account string, id ID) error {
	return exec(ctx, s.db, "DELETE FROM reports WHERE owner = $1 AND id = $2", account, int64(id))
}

// Expire deletes reports and lines of the audit log from before a time, and the tokens that have expired by now.
func (s *Store) Expire(ctx context.Context, before, now time.Time) error {
	if err := s.CheckFormat(ctx); err != nil {
		return err
	}

	return s.transact(ctx, func(tx *sql.Tx) error {
		for text, limit := range map[string]int64{
			"DELETE FROM reports WHERE id < $1":      int64(firstID(before)),
			"DELETE FROM audit WHERE at < $1":        before.UnixMilli(),
			"DELETE FROM tokens WHERE expires <= $1": now.UnixMilli(),
		} {
			if _, err := tx.ExecContext(ctx, text, limit); err != nil {
				return err
			}
		}
		return nil
	})
}
