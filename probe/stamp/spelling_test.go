package stamp

import (
	"crypto/hkdf"
	"crypto/sha256"
	"slices"
	"testing"
)

// TestKeysOfTextFiles: a sender uses the bare text, and a reflector also accepts the bytes of its file, as 0.6 sends them.
func TestKeysOfTextFiles(t *testing.T) {
	const text = "0123456789abcdef"
	bare, _ := hkdf.Extract(sha256.New, []byte(text), []byte(masterSalt))

	for _, secret := range []string{text + "\n", text + " \n\n", "\ufeff" + text + "\r\n"} {
		m, err := DeriveKey([]byte(secret))
		raw, _ := hkdf.Extract(sha256.New, []byte(secret), []byte(masterSalt))
		if err != nil || m.prk != string(bare) || !slices.Contains(m.Spellings(), Master{prk: string(raw)}) {
			t.Errorf("%q: wrong keys: %v", secret, err)
		}
	}

	for _, secret := range [][]byte{count(128), []byte("short           \n")} {
		if m, _ := DeriveKey(secret); len(m.Spellings()) > 0 {
			t.Errorf("%q has other spellings", secret)
		}
	}
}
