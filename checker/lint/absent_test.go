package lint_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/checker/finding"
	"github.com/quorumwatch/quorumwatch/checker/lint"
	"github.com/quorumwatch/quorumwatch/corosync"
)

// TestFixAwaitsAbsentNode: a fix that changes corosync.conf begins with the node that would miss it.
func TestFixAwaitsAbsentNode(t *testing.T) {
	const text = `totem {
  version: 2
  token: 500
}
nodelist {
  node {
    name: a
    nodeid: 1
    ring0_addr: 10.0.0.1
  }
  node {
    name: b
    nodeid: 2
    ring0_addr: 10.0.0.2
  }
}
`
	config, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}

	for _, joined := range []bool{true, false} {
		status := corosync.Status{Members: []corosync.Member{{ID: 1, Joined: true}, {ID: 2, Joined: joined}}}
		found := lint.Check(lint.Input{Config: config, Status: status})

		for _, code := range []string{lint.CodeTokenShort, lint.CodeSingleLink} {
			k := slices.IndexFunc(found, func(f finding.Finding) bool { return f.Code == code })
			if k < 0 || strings.HasPrefix(found[k].Advice, "bring b back first") == joined {
				t.Errorf("%s, b is a member: %v: %+v", code, joined, found)
			}
		}
	}
}
