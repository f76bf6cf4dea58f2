package logfiles

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/ulikunitz/xz"

	"github.com/quorumwatch/quorumwatch/checker/explain"
)

func testdata(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// read returns the number of lines in the inputs, the complaints with their hints, and the MiB that were allocated.
func read(inputs ...[]byte) (lines int, complaints string, allocated uint64) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r := Reader{Logs: &explain.Logs{}}
	for _, input := range inputs {
		r.Read("-", bytes.NewReader(input))
	}
	runtime.ReadMemStats(&after)

	for _, err := range r.faults {
		complaints += err.Error() + "\n"
		if refused, ok := errors.AsType[*refusal](err); ok {
			complaints += refused.hint + "\n"
		}
	}
	return r.Logs.Lines(), complaints, (after.TotalAlloc - before.TotalAlloc) >> 20
}

func packXZ(t testing.TB, config xz.WriterConfig, plain []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	config.DictCap = 1 << 16
	w, err := config.NewWriter(&out)
	if err != nil {
		t.Fatal(err)
	}
	_, err = w.Write(plain)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// noise returns bytes that cannot be compressed.
func noise(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // It never fails.
	return data
}

func TestSmallFilesAreCheap(t *testing.T) {
	for name, mostMiB := range map[string]uint64{"best.log.xz": 60, "long.log.zst": 200} {
		lines, complaints, allocated := read(slices.Repeat([][]byte{testdata(t, name)}, 50)...)
		if lines < 50*50 || complaints != "" || allocated > mostMiB {
			t.Errorf("50 times %s: %d lines, %d MiB: %s", name, lines, allocated, complaints)
		}
	}
}

func TestRefusals(t *testing.T) {
	wideXZ := packXZ(t, xz.WriterConfig{}, noise(200<<10))
	header := wideXZ[xz.HeaderLen:]
	header[4] = 40 // 4 GiB
	binary.LittleEndian.PutUint32(header[8:], crc32.ChecksumIEEE(header[:8]))

	wideZstd := testdata(t, "long.log.zst")
	wideZstd[5] += 1 << 3 // twice the window

	for name, c := range map[string]struct {
		input       []byte
		cause, hint string
	}{
		"xz":            {wideXZ, "xz dictionary is too large: the limit is 128 MiB", "xz -dc FILE"},
		"small xz":      {testdata(t, "dict4g.log.xz"), "xz dictionary is too large", "xz -dc FILE"},
		"damaged xz":    {append(testdata(t, "best.log.xz")[:1200], make([]byte, 1200)...), "the file is damaged", "copy it again"},
		"second stream": {append(testdata(t, "best.log.xz"), wideXZ...), "xz dictionary is too large", "xz -dc FILE"},
		"zstd":          {wideZstd, "zstd window is too large: the limit is 128 MiB", "zstd -dc --long=31 FILE"},
		"newlines":      {testdata(t, "20MB-of-newlines.gz.gz"), "the limit is 2000 times the packed size", "unpack it yourself"},
	} {
		_, complaints, allocated := read(c.input)
		if !strings.Contains(complaints, c.cause) || !strings.Contains(complaints, c.hint) || allocated > 50 {
			t.Errorf("%s: %d MiB: %s", name, allocated, complaints)
		}
	}
}

// TestDamagedXZ: wherever a file ends too early, the user is told.
func TestDamagedXZ(t *testing.T) {
	whole := testdata(t, "best.log.xz")
	for _, length := range []int{8, xz.HeaderLen, xz.HeaderLen + 3, 100, len(whole) / 2, len(whole) - 20, len(whole) - 12, len(whole) - 1} {
		if _, complaints, _ := read(whole[:length]); complaints == "" {
			t.Errorf("%d of %d bytes: no complaint", length, len(whole))
		}
	}
}

func FuzzXZ(f *testing.F) {
	f.Add(testdata(f, "best.log.xz"))
	f.Add(packXZ(f, xz.WriterConfig{BlockSize: 8, NoCheckSum: true}, []byte("three short blocks")))
	f.Fuzz(func(t *testing.T, input []byte) {
		if _, _, allocated := read(input); allocated > 4*maxWindow>>20 {
			t.Errorf("%d MiB", allocated)
		}
	})
}
