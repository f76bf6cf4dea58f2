package store

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/testing/storetest"
)

// BenchmarkSearch searches 100,000 reports. The target is 100 ms for each search.
func BenchmarkSearch(b *testing.B) {
	for name, database := range storetest.Databases(b) {
		b.Run(name, func(b *testing.B) { benchmarkSearch(b, database) })
	}
}

func benchmarkSearch(b *testing.B, database string) {
	ctx, now := b.Context(), time.Now()
	s, err := Open(ctx, database)
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	if err := fill(ctx, s, now); err != nil {
		b.Fatal(err)
	}
	days := "from:" + now.AddDate(0, 0, -60).Format(time.DateOnly) + " to:" + now.AddDate(0, 0, -50).Format(time.DateOnly)
	for _, text := range []string{
		"", "10.0.8.57", "10.0.8.0/24", "10.0.0.0/8", "AS64512", "cluster:cluster77", "node:a1", "loss", "cluster77 loss a1", "absent", "10.0.0.0/8 absent",
		"AS64515 loss", "cluster77 cluster78", "10.0.8.0/24 10.0.16.0/24", days, days + " loss", days + " cluster77",
	} {
		q, err := Parse(text)
		if err != nil {
			b.Fatal(err)
		}
		for _, account := range []string{"member", "user7", "stranger"} { // they see all reports, a tenth, and a hundredth
			b.Run(fmt.Sprintf("%q as %s", text, account), func(b *testing.B) {
				for b.Loop() {
					if _, err := s.Search(ctx, account, q, 0, 50); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

// fill adds 100,000 reports of 1000 clusters and ten accounts, uploaded in the past 100 days. One in a hundred is public, the others belong to a group.
func fill(ctx context.Context, s *Store, now time.Time) error {
	if err := errors.Join(s.AddAccount(ctx, "member", User, "correct horse"), s.SetGroups(ctx, "member", []string{"team"})); err != nil {
		return err
	}
	r := checkertest.Report(now, checkertest.Degraded, 4, 1)
	d := &share.Document{Report: r, Hosts: []share.Host{{Peers: []share.Peer{{Hops: make([]share.Hop, 8)}}}}}
	asn := func(a netip.Addr) uint32 { return 64512 + uint32(a.As16()[14]) }
	err := s.transact(ctx, func(tx *sql.Tx) error {
		for i := range 1000 {
			r.Cluster.Name = fmt.Sprint("cluster", i)
			for j := range d.Hosts[0].Peers[0].Hops {
				d.Hosts[0].Peers[0].Hops[j].Addr = netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, 10<<24+uint32(i*8+j))))
			}
			u := Upload{Owner: fmt.Sprint("user", i%10), Audience: "team", Text: []byte("{}"), Document: d, ASN: asn}
			if i%100 == 0 {
				u.Audience = Public
			}
			if _, err := insert(ctx, tx, u, now.AddDate(0, 0, -1).Add(time.Duration(i)*time.Minute)); err != nil {
				return err
			}
		}
		return nil
	})
	// The same again for each of the 99 days before. Adding them one by one would take minutes.
	days := fmt.Sprintf("(WITH RECURSIVE days (n) AS (SELECT 1 UNION ALL SELECT n+1 FROM days WHERE n < 99) SELECT n * %d AS ago FROM days) AS days", int64(24*time.Hour/time.Millisecond)<<randomBits)
	for _, statement := range []string{
		"DROP INDEX terms_report",
		"INSERT INTO reports SELECT id - ago, owner, audience, cluster, node, title, severity, size FROM reports, " + days + " ORDER BY 1",
		"INSERT INTO terms SELECT term, report - ago FROM terms, " + days + " ORDER BY 1, 2",
		"CREATE INDEX terms_report ON terms (report, term)",
		"ANALYZE", // PostgreSQL does that by itself, a minute later
	} {
		if err == nil {
			_, err = s.db.ExecContext(ctx, statement)
		}
	}
	return err
}

// TestLimits uploads five reports of 400 KB with different limits.
func TestLimits(t *testing.T) {
	s, err := Open(t.Context(), filepath.Join(t.TempDir(), "hub.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for limits, want := range map[Limits]int{{PerHour: 3, Megabytes: 100}: 3, {PerHour: 100, Megabytes: 1}: 2, {PerHour: 100, Megabytes: 100}: 5} {
		u := Upload{
			Owner: fmt.Sprint(limits), Audience: Private, Text: make([]byte, 400<<10), Limits: limits,
			Document: &share.Document{Report: &checker.Report{}}, ASN: func(netip.Addr) uint32 { return 0 },
		}
		got := 0
		for range 5 {
			_, err := s.Add(t.Context(), u)
			if refused, ok := errors.AsType[*Error](err); err != nil && (!ok || refused.Hint == "") {
				t.Fatal(err)
			}
			if err == nil {
				got++
			}
		}
		if got != want {
			t.Errorf("%+v: %d reports, want %d", limits, got, want)
		}
	}
}

// FuzzParse checks that every search is answered or refused with a hint, and that its ranges are in order.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"192.0.2.1 AS64500 2001:db8::/32", "cluster:a node:b from:2026-12-01 to:2026-12-31", "as as1x ::ffff:1.2.3.4/97 to:", "\x00\xff é:"} {
		f.Add(text)
	}
	s, err := Open(f.Context(), filepath.Join(f.TempDir(), "hub.db"))
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		q, err := Parse(text)
		if err != nil {
			if e, ok := err.(*Error); !ok || e.Hint == "" {
				t.Errorf("%q: %v", text, err)
			}
			return
		}
		for _, p := range q.spans {
			if bytes.Compare(p.first, p.last) > 0 {
				t.Errorf("%q: %q is after %q", text, p.first, p.last)
			}
		}
		if _, err := s.Search(t.Context(), "", q, 0, 1); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	})
}
