package statedir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

type value struct {
	Name  string `json:"name,omitempty"`
	Count int    `json:"count,omitempty"`
}

// with returns a directory whose file a.json has the given text.
func with(t *testing.T, text string) *Dir {
	t.Helper()

	d := New(t.TempDir(), os.ReadFile)
	put(t, d.File("a.json"), text)
	return d
}

func put(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func expect(t *testing.T, file, want string) {
	t.Helper()
	if got, err := os.ReadFile(file); string(got) != want {
		t.Errorf("%s has %q, want %q (%v)", filepath.Base(file), got, want, err)
	}
}

func TestLoad(t *testing.T) {
	for _, text := range []string{`{"name":"x"}`, `{"format":1,"name":"x"}`, `{"format":2,"name":"x","added":[1]}`} {
		d := with(t, text)

		var v value
		if err := d.Load("a.json", 2, &v); err != nil || v.Name != "x" {
			t.Errorf("%s: %+v, %v", text, v, err)
		}
		if err := d.Save("a.json", 2, v); err != nil || len(d.Status().Aside) > 0 {
			t.Errorf("%s: %v, %+v", text, err, d.Status())
		}
		expect(t, d.File("a.json"), `{"format":2,"name":"x"}`)
	}

	for _, path := range []string{"", filepath.Join(t.TempDir(), "new")} {
		if err := New(path, os.ReadFile).Load("a.json", 1, new(value)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%q: %v", path, err)
		}
	}
}

// TestSetAside checks that each unusable file keeps its content under a name of its own, and is reported until it is removed.
func TestSetAside(t *testing.T) {
	d := with(t, "")

	for _, test := range []struct{ text, kept, reason string }{
		{`{"format":2,"name":{}}`, "a.json.old", "it has format 2"},
		{`{"name":"x","cou`, "a.json.old.2", "damaged"},
		{`{"name":"x","count":"many"}`, "a.json.old.3", "damaged"},
		{`{"format":"one"}`, "a.json.old.4", "damaged"},
		{"", "a.json.old.5", "damaged"},
	} {
		put(t, d.File("a.json"), test.text)

		var v value
		err := d.Load("a.json", 1, &v)
		if _, unusable := errors.AsType[*UnusableError](err); !unusable || v != (value{}) {
			t.Errorf("%s: %+v, %v", test.text, v, err)
		}
		if err := d.Save("a.json", 1, v); err != nil {
			t.Fatal(err)
		}

		expect(t, d.File("a.json"), `{"format":1}`)
		expect(t, d.File(test.kept), test.text)
		all := d.Status().Aside
		if last := all[len(all)-1]; last.Kept != d.File(test.kept) || !strings.Contains(last.Reason, test.reason) {
			t.Errorf("%s: reported as %+v", test.text, last)
		}
	}

	if err := os.Remove(d.File("a.json.old")); err != nil {
		t.Fatal(err)
	}
	d.Check()
	if all := d.Status().Aside; len(all) != 4 {
		t.Errorf("after one of five was removed: %+v", all)
	}
}

// TestUnreadable checks that a file that could not be read is not overwritten.
func TestUnreadable(t *testing.T) {
	d := with(t, `{"name":"x"}`)
	d.read = func(string) ([]byte, error) { return nil, syscall.EIO }

	if err := d.Load("a.json", 1, new(value)); !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v", err)
	}
	if err := d.Save("a.json", 1, value{Name: "y"}); err != nil {
		t.Fatal(err)
	}
	expect(t, d.File("a.json.old"), `{"name":"x"}`)
}

// TestSlowRead checks that a slow disk costs no file: Load waits for it, and LoadWithin sets nothing aside.
func TestSlowRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := with(t, `{"name":"x"}`)
		d.read = func(file string) ([]byte, error) {
			time.Sleep(10 * time.Second)
			return os.ReadFile(file)
		}

		var patient, inTime value
		if err := errors.Join(d.Load("a.json", 1, &patient), d.LoadWithin(time.Minute, "a.json", 1, &inTime)); err != nil {
			t.Fatal(err)
		}
		if patient.Name != "x" || inTime.Name != "x" {
			t.Errorf("read %+v and %+v", patient, inTime)
		}

		began := time.Now()
		if err := d.LoadWithin(time.Second, "a.json", 1, new(value)); err == nil || time.Since(began) != time.Second {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		if err := d.Save("a.json", 1, value{Name: "y"}); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Minute)
		if aside := d.Status().Aside; len(aside) > 0 {
			t.Errorf("set aside: %+v", aside)
		}
	})
}

// TestFailedWrite checks that a failed write leaves the old file and nothing else, and how long it is reported.
func TestFailedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := with(t, "old")
		full := func(io.Writer) error { return &fs.PathError{Op: "write", Path: ".new-1", Err: syscall.ENOSPC} }

		for _, end := range []func(){
			func() {
				_ = d.WriteFile(d.File("a.json"), func(w io.Writer) error { _, err := io.WriteString(w, "old"); return err })
			},
			func() { time.Sleep(failedFor + time.Second) },
		} {
			err := d.WriteFile(d.File("a.json"), full)
			d.Check()
			if failed := d.Status().Failed; err == nil || len(failed) != 1 || failed[0].Reason != "no space left on device" {
				t.Errorf("%v, %+v", err, failed)
			}

			expect(t, d.File("a.json"), "old")
			if entries, _ := os.ReadDir(d.path); len(entries) != 1 {
				t.Errorf("the folder has %v", entries)
			}

			end()
			d.Check()
			if failed := d.Status().Failed; len(failed) > 0 {
				t.Errorf("still reported: %+v", failed)
			}
		}
	})
}

// TestSweep checks that the temporary files of other runs go, but not the one that is being written.
func TestSweep(t *testing.T) {
	d := with(t, "old")
	put(t, d.File(".new-123.json"), "half")

	err := d.WriteFile(d.File("a.json"), func(w io.Writer) error {
		Sweep(d.path)
		_, err := io.WriteString(w, "new")
		return err
	})
	if entries, _ := os.ReadDir(d.path); err != nil || len(entries) != 1 {
		t.Errorf("%v; the folder has %v", err, entries)
	}
	expect(t, d.File("a.json"), "new")
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"format":1,"name":"x","count":2}`))
	f.Add([]byte(` {"format":3}`))
	f.Add([]byte(`[`))

	f.Fuzz(func(t *testing.T, text []byte) {
		var v value
		if err := Decode(text, 1, &v); err != nil && v != (value{}) {
			t.Errorf("%+v is left after %v", v, err)
		}
	})
}
