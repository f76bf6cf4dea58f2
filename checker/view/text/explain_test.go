package text_test

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/checker/explain"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// hostile is a log whose author tries to attack the reader's terminal or browser.
const hostile = "2026-05-03T11:00:00Z elm kernel: Kernel panic - not syncing: <script>alert(1)</script>\x1b[2J\u202e\n" +
	"2026-05-03T11:01:30Z elm kernel: Linux version 6.8\n"

func TestExplain(t *testing.T) {
	var l explain.Logs
	if err := logs.Read(strings.NewReader(hostile), time.Now(), l.File().Add); err != nil {
		t.Fatal(err)
	}
	r := l.Explain()
	var content, page strings.Builder
	if err := text.Explain(&content, r, 70); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(content.String()) {
		if utf8.RuneCountInString(line) > 71 || strings.ContainsAny(line, "\x1b\u202e") {
			t.Errorf("%q", line)
		}
	}
	if err := text.ExplainHTML(&page, r); err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{"<script", "http:", "https:", "src=", "\x1b", "ZgotmplZ"} {
		if strings.Contains(page.String(), bad) {
			t.Errorf("the page has %q", bad)
		}
	}
	if !strings.Contains(page.String(), `class="critical" style="left:`) || !strings.Contains(page.String(), "&lt;script&gt;") {
		t.Error(page.String())
	}
}
