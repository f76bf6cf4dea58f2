package measure

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
)

// TestForeign: the example that distributions install, and the file of another cluster, do not belong to this host's
// network.
func TestForeign(t *testing.T) {
	const conf = "totem {\nversion: 2\n}\nnodelist {\nnode {\nname: node1\nnodeid: 1\nring0_addr: ADDR\n}\n}\nquorum {\nprovider: corosync_votequorum\n}\n"
	for _, addr := range []string{"127.0.0.1", "203.0.113.77"} {
		c, err := config.Load(config.Source{})
		if err != nil {
			t.Fatal(err)
		}
		c.Corosync.ConfigFile = filepath.Join(t.TempDir(), "corosync.conf")
		if err := os.WriteFile(c.Corosync.ConfigFile, []byte(strings.Replace(conf, "ADDR", addr, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		h, err := Look(t.Context(), c, "")
		if err != nil || h.Conf == nil || !h.Foreign() {
			t.Errorf("%s: %+v %v", addr, h, err)
			continue
		}
		if h.Forget(); h.Conf != nil || len(h.Targets()) > 0 || len(h.Missing) != 1 {
			t.Errorf("%s: %+v", addr, h)
		}
	}
}
