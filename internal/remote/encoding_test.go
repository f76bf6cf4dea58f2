package remote

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestSecretInUTF16: with a byte order mark it is read, and without one it is refused.
func TestSecretInUTF16(t *testing.T) {
	const wide = "t\x00o\x00k\x00e\x00n\x00\r\x00\n\x00"

	read := func(content string) (string, error) {
		name := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return Secret("file:" + name).Value()
	}

	if got, err := read("\xff\xfe" + wide); got != "token" || err != nil {
		t.Errorf("with the mark: %q, %v", got, err)
	}
	if got, err := read(wide); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
		t.Errorf("without the mark: %q, %v", got, err)
	}
}
