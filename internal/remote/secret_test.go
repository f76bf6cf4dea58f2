package remote

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSecretAsWindowsSavesIt(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")

	for _, content := range []string{"\ufefftk\r\n", "\xff\xfet\x00k\x00\r\x00\n\x00"} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := Secret("file:" + file).Value(); got != "tk" {
			t.Errorf("%q: got %q, %v", content, got, err)
		}
	}
}
