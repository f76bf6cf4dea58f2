package remote

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Secret is a value that is never printed. It is the value itself, file:/path for the content of a file, or env:NAME
// for an environment variable. A file is read at each use, so a new secret takes effect without a reload.
type Secret string

// String hides the value from logs.
func (Secret) String() string { return "***" }

// Validate checks the form of the secret without reading files or variables. The error does not contain the value.
func (s Secret) Validate() error {
	if path, ok := strings.CutPrefix(string(s), "file:"); ok && !filepath.IsAbs(path) {
		return errors.New("file: needs an absolute path, as in file:/etc/quorumwatch/token")
	}
	return nil
}

// ValidateURL is Validate for an http or https URL.
func (s Secret) ValidateURL() error {
	if text := string(s); !strings.HasPrefix(text, "file:") && !strings.HasPrefix(text, "env:") {
		return validateURL(text)
	}
	return s.Validate()
}

// Value returns the secret without a byte order mark and surrounding white space, and "" if it is not set.
func (s Secret) Value() (string, error) {
	text := string(s)
	if path, ok := strings.CutPrefix(text, "file:"); ok {
		data, err := ReadFile(path, MaxFile)
		if err != nil {
			return "", err
		}
		if text = input.Secret(data); text == "" {
			return "", fmt.Errorf("%s: empty", path)
		}
		if strings.Contains(text, "\x00") {
			return "", fmt.Errorf("%s: not UTF-8 text: it has NUL bytes; save it as UTF-8", path)
		}
	} else if name, ok := strings.CutPrefix(text, "env:"); ok {
		if text = input.Secret([]byte(os.Getenv(name))); text == "" {
			return "", fmt.Errorf("variable %s: not set", name)
		}
	}
	return text, nil
}

// MaxFile is the size limit for secrets, templates and configuration files.
const MaxFile = 1 << 20

// ReadFile reads a regular file of at most limit bytes. A FIFO is an error, because reading it could block forever.
func ReadFile(name string, limit int) ([]byte, error) {
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK the open of a FIFO waits for a writer
	if err != nil {
		return nil, err
	}
	defer f.Close()
	tooLarge := fmt.Errorf("%s: larger than %d MiB", name, limit>>20)
	if info, err := f.Stat(); err != nil {
		return nil, err
	} else if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s: not a regular file", name)
	} else if info.Size() > int64(limit) {
		return nil, tooLarge
	}
	data, err := io.ReadAll(io.LimitReader(f, int64(limit)+1))
	if err != nil {
		return nil, err
	}
	if len(data) > limit {
		return nil, tooLarge
	}
	return data, nil
}
