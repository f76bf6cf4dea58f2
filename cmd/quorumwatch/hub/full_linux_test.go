package hub

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// TestFullDisk fills the file system of the database. The hub must name the cause, serve its reports, limit wrong
// passwords, and accept uploads again when there is space.
func TestFullDisk(t *testing.T) {
	const size = 4 << 20

	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("mounting a small file system needs root: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })

	w := newWorld(t, filepath.Join(dir, "hub.db"))
	text := document(t, "prod", "198.51.100.7")
	id := w.upload(store.Public, text)
	key := w.issue("owner", store.Uploads, store.Private, 0)

	filler := filepath.Join(dir, "filler")
	if os.WriteFile(filler, make([]byte, size), 0o600) == nil {
		t.Fatal("the file system is not full")
	}

	if out := post(w.handler, key, bytes.NewReader(text), -1); out.Code != http.StatusInsufficientStorage {
		t.Errorf("upload: %d %s", out.Code, out.Body)
	}
	if out := w.request("anybody", "GET", "/api/v1/reports/"+id.String(), nil); !bytes.Equal(out.Body.Bytes(), text) {
		t.Errorf("download: status %d", out.Code)
	}

	for i := range maxRefused {
		if got := w.login("owner", "wrong"); got != http.StatusUnauthorized {
			t.Errorf("wrong password %d: status %d", i+1, got)
		}
	}
	if got := w.login("owner", password); got != http.StatusTooManyRequests {
		t.Errorf("after %d wrong passwords: status %d", maxRefused, got)
	}

	w.must(os.Remove(filler))
	w.upload(store.Private, text)
}
