package top

import (
	"context"
	"io"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// readKeys sends each key. One read may contain several, as it often does over SSH, and a key may span two reads.
func readKeys(ctx context.Context, r io.Reader, keys chan<- string) {
	buffer := make([]byte, 1024)
	rest := ""

	for {
		n, err := r.Read(buffer)
		if err != nil {
			return
		}

		var pressed []string
		pressed, rest = splitKeys(rest + string(buffer[:n]))
		for _, key := range pressed {
			select {
			case keys <- key:
			case <-ctx.Done():
				return
			}
		}
	}
}

// sequence matches a key that sends a control sequence (ECMA-48), or its beginning if nothing follows. Only a complete
// one has a group.
var sequence = lazyregexp.New(`^\x1b(?:\[[ -?]{0,16}|O)(?:([@-~])|$)`)

// splitKeys returns the complete keys in the input of a terminal, and the beginning of the next one. An escape that
// begins no sequence is the key Esc.
func splitKeys(input string) (keys []string, rest string) {
	for input != "" {
		_, length := utf8.DecodeRuneInString(input)
		complete := utf8.FullRuneInString(input)
		if match := sequence.FindStringSubmatch(input); match != nil {
			length = len(match[0])
			complete = match[1] != ""
		}
		if !complete {
			break
		}

		keys = append(keys, input[:length])
		input = input[length:]
	}
	return keys, input
}
