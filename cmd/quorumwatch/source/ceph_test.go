package source

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCephConfigured(t *testing.T) {
	file := filepath.Join(t.TempDir(), "ceph.conf")
	link := filepath.Join(t.TempDir(), "ceph.conf")
	if cephConfigured(file, link) {
		t.Error("Ceph was found without a file or a link")
	}

	if err := os.Symlink(file, link); err != nil {
		t.Fatal(err)
	}
	if !cephConfigured(file, link) {
		t.Error("the link to a file that is not mounted was overlooked")
	}

	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !cephConfigured(file, link+".missing") {
		t.Error("the file was overlooked")
	}
}
