package hub

import (
	"path/filepath"
	"strings"
	"testing"
)

// TestGuidance checks that an empty list and a new key say what to do next.
func TestGuidance(t *testing.T) {
	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))

	for _, c := range []struct{ who, method, path, form, want string }{
		{"anybody", "GET", "/", "", "to create a key for uploads"},
		{"owner", "GET", "/", "", "quorumwatch report --publish http"},
		{"owner", "GET", "/?q=nothing", "", "Show all reports"},
		{"owner", "POST", "/tokens", "scope=upload&name=a&audience=private&days=1", "also automatic ones, stop on "},
		{"owner", "POST", "/tokens", "scope=read&name=b&audience=private&days=1", "curl -H @FILE http"},
	} {
		if page := w.follow(c.who, w.request(c.who, c.method, c.path, []byte(c.form))); !strings.Contains(page, c.want) {
			t.Errorf("%s %s for %s lacks %q:\n%s", c.method, c.path, c.who, c.want, page)
		}
	}
}
