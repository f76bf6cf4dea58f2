package corosync_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/lab"
	"github.com/quorumwatch/quorumwatch/corosync/lab/impair"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// divertedRing is three real daemons with two links, and ping timers with which knet keeps a lossy link up.
type divertedRing struct {
	*lab.Lab
	t *testing.T
}

func startDivertedRing(t *testing.T, ipv6 bool) divertedRing {
	lab.Require(t)
	tier.Nightly(t)
	tier.RealTime(t)
	tier.Needs(t, "/usr/sbin/nft")

	l, err := lab.New(t.Context(), lab.Spec{
		Sites: []lab.Site{{Name: "n", Nodes: 3}}, Links: 2, IPv6: ipv6, Load: true,
		Totem: []lab.Option{
			{Key: "secauth", Value: "off"}, // Otherwise the hub cannot see which link the token takes.
			{Key: "token_retransmit", Value: "100"}, {Key: "miss_count_const", Value: "2"},
		},
		Link: []lab.Option{{Key: "knet_ping_interval", Value: "200"}, {Key: "knet_ping_timeout", Value: "2150"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })

	r := divertedRing{l, t}
	r.must(l.Start(t.Context()))
	time.Sleep(12 * time.Second) // knet detects the failure of a new link more slowly for ten seconds.

	return r
}

func (r divertedRing) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// diversion returns the command that moves the traffic between n3 and the other nodes from link 0 to link 1.
func (r divertedRing) diversion() string {
	c, err := corosync.Parse("corosync.conf", strings.NewReader(r.Conf()))
	r.must(err)

	link := func(number int) corosync.DivertedLink {
		l := corosync.DivertedLink{Number: number, Port: c.Links[number].Port}
		for _, n := range r.Nodes()[:2] {
			l.Peers = append(l.Peers, corosync.PeerAddress{Node: n.ID(), Addr: n.Addr(number)})
		}
		return l
	}

	return corosync.Diversion{From: link(0), To: link(1), BackupTimers: c.Links[1].Params.Timeouts(c.Timeouts().Token)}.Command()
}

// paste runs a line in a shell on n3.
func (r divertedRing) paste(line string) {
	r.t.Helper()
	_, err := r.Node("n3").Run(r.t.Context(), "sh", "-c", line)
	r.must(err)
}

// expectLinks waits until the token has taken only these links for a second, from n1 to n2, on to n3, and back to n1.
func (r divertedRing) expectLinks(when string, want ...int) {
	r.t.Helper()

	var got [3]map[int]bool
	for began := time.Now(); time.Since(began) < 20*time.Second; {
		_, next, err := r.Hub().Tokens(0)
		r.must(err)
		waited := time.Since(began)
		time.Sleep(time.Second)
		tokens, _, err := r.Hub().Tokens(next)
		r.must(err)

		got = [3]map[int]bool{{}, {}, {}}
		for _, token := range tokens {
			got[token.From][token.Link] = true
		}
		only := func(from int) bool { return len(got[from]) == 1 && got[from][want[from]] }
		if only(0) && only(1) && only(2) {
			r.t.Logf("%s: the token takes links %v after %v", when, want, waited.Round(time.Second))
			return
		}
	}
	r.t.Fatalf("%s: the token takes links %v, want %v", when, got, want)
}

// expectNoMemberLeft fails if any membership since a time has lacked a node.
func (r divertedRing) expectNoMemberLeft(since time.Time) {
	r.t.Helper()
	for _, line := range r.Lines(since) {
		if strings.Contains(line.Text, "Members left") {
			r.t.Error(line.Text)
		}
	}
}

// TestDiversionOnRealDaemons pastes the command beside real daemons, in the situation that it is made for and in others.
func TestDiversionOnRealDaemons(t *testing.T) {
	lossyCable := impair.Rule{Name: "cable", From: []string{"n3"}, Both: true, Inside: true, Links: []int{0}, Loss: 0.2}
	deadBackup := func(to ...string) impair.Rule {
		return impair.Rule{Name: "backup", From: []string{"n3"}, To: to, Both: true, Inside: true, Links: []int{1}, Blackout: true}
	}

	for _, ipv6 := range []bool{false, true} {
		t.Run(fmt.Sprint("IPv6=", ipv6), func(t *testing.T) {
			r, began := startDivertedRing(t, ipv6), time.Now()

			r.must(r.Hub().Set(lossyCable))
			r.paste("corosync-cmapctl -s totem.interface.1.knet_link_priority u8 9")
			time.Sleep(3 * time.Second)
			r.expectLinks("with packet loss, and a priority that Corosync ignores", 0, 0, 0)

			r.paste(r.diversion())
			r.paste(r.diversion())
			r.expectLinks("after the command", 0, 1, 1)

			r.must(r.Hub().Set(lossyCable, deadBackup("n1")))
			r.expectLinks("when the backup link to one peer has failed", 0, 1, 0)

			r.must(r.Hub().Set(lossyCable))
			r.expectLinks("when the backup link has returned", 0, 1, 1)

			r.must(r.Hub().Set())
			r.paste(corosync.EndDiversion(0))
			r.expectLinks("after the repair and the way back", 0, 0, 0)

			r.must(r.Hub().Set(deadBackup()))
			time.Sleep(time.Second)
			r.paste(r.diversion())
			time.Sleep(5 * time.Second)
			r.expectLinks("after the command, if the backup link was dead before it", 0, 0, 0)

			r.expectNoMemberLeft(began)
		})
	}
}
