package logfiles

import (
	"errors"
	"fmt"
	"io"
)

// The limits of packed input. docs/explain.md states them.
const (
	// maxPacking is the number of compressions and archives that may be within each other.
	maxPacking = 4

	// maxStreamZip is the size of a zip that is no file, and so has to fit in memory.
	maxStreamZip = 32 << 20

	// maxWindow is the memory that a decoder may keep. It is the window of zstd --long, and twice the dictionary of xz -9.
	maxWindow = 128 << 20

	// maxGrowth is how many times its own size a file may unpack to. One gzip cannot reach it.
	maxGrowth = 2000

	// alwaysUnpacked and maxUnpacked bound what maxGrowth allows.
	alwaysUnpacked = 4 << 20
	maxUnpacked    = 8 << 30
)

const unpackFirst = "unpack it, and pass the directory"

var errTooLarge = errors.New("too large")

// windowTooLarge returns the error for a file that needs more memory than maxWindow. The command unpacks such a file.
func windowTooLarge(window, command string) error {
	return &refusal{
		fmt.Errorf("the %s is %w: the limit is %d MiB", window, errTooLarge, maxWindow>>20),
		"unpack it first: " + command + " FILE | quorumwatch explain -",
	}
}

// growth compares the size of a file with what was unpacked from it.
type growth struct {
	// sizes has the bytes at each depth. The first is the size of the file, or what has been read of a stream.
	sizes [maxPacking + 1]int64
}

// limit returns a reader that counts the bytes at a depth, and fails when they are too many.
func (g *growth) limit(in io.Reader, depth int) io.Reader { return limitedReader{in, g, depth} }

func (g *growth) allowed() int64 {
	return max(alwaysUnpacked, min(g.sizes[0], maxUnpacked/maxGrowth)*maxGrowth)
}

type limitedReader struct {
	from io.Reader
	*growth
	depth int
}

func (l limitedReader) Read(p []byte) (int, error) {
	if l.depth > 0 && l.sizes[l.depth] > l.allowed() {
		const text = "the unpacked content is %w: the limit is %d times the packed size, and %d GiB; the part before that was used"
		return 0, &refusal{
			fmt.Errorf(text, errTooLarge, maxGrowth, maxUnpacked>>30),
			"if it is a log, unpack it yourself: plain text has no limit",
		}
	}

	n, err := l.from.Read(p)
	l.sizes[l.depth] += int64(n)
	return n, err
}
