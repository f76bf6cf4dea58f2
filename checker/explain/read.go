package explain

import (
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorumwatch/quorumwatch/corosync"
	"github.com/quorumwatch/quorumwatch/corosync/logs"
)

// Content is what Read found in a text.
type Content struct {
	Lines    int    // lines of logs
	Config   bool   // it has a corosync.conf
	Obstacle string // why lines of a log could not be used, and how to make a good log; "": all could
	Other    []byte // the beginning of all other text
}

// Read adds a text that has logs, a corosync.conf, or both among other text, in any form that logs.Scanner reads. name
// stands for the host in lines that have none. No line may be later than latest, as for logs.Read.
func (l *Logs) Read(name string, r io.Reader, latest time.Time) (Content, error) {
	const maxOther = 64 << 10

	if l.day.IsZero() {
		l.day = latest
	}
	file := l.File()
	file.name = name

	var (
		content Content
		conf    confText
		lost    *loss
		others  int
		before  = l.lines + l.taskLines
	)
	err := logs.Scanner{
		Latest: latest,
		Day:    l.day,
		Event: func(e logs.Event, source string) {
			conf.depth = 0
			file.add(e, source)
		},
		Lost: func(line string, why logs.Obstacle) {
			lost = l.gaps.lose(name, line, why)
			l.keepTimeless(timelessLine{name, line, why})
		},
		Other: func(line string) {
			if conf.add(line) {
				return
			}
			others++
			if len(content.Other) < maxOther {
				content.Other = append(append(content.Other, line...), '\n')
			}
		},
	}.Scan(l.withoutTasks(r, latest))
	l.releaseAll()

	content.Lines = l.lines + l.taskLines - before
	if content.Lines > 0 {
		l.gaps.otherLines += others
	}
	if lost != nil {
		content.Obstacle = obstacleTexts[lost.why]
	}
	if content.Config = conf.complete(); content.Config {
		err = errors.Join(err, l.addConfig(conf.text.String()))
	}
	return content, err
}

// addConfig takes a corosync.conf, unless one with a higher config_version was given.
func (l *Logs) addConfig(text string) error {
	c, err := corosync.Parse("corosync.conf", strings.NewReader(text))
	if err != nil {
		return err
	}
	if l.Config == nil || c.Version >= l.Config.Version && len(c.Nodes) > 0 {
		l.Config = c
	}
	return nil
}

// confText collects the sections of a corosync.conf from lines of other text. Of two files it keeps the first.
type confText struct {
	text     strings.Builder
	sections []string
	depth    int
	repeated bool // the open section was there before
}

// confSections are the sections of corosync.conf, those that explain needs first.
var confSections = []string{"nodelist", "totem", "quorum", "logging", "system", "resources", "nozzle", "uidgid", "qb"}

// add takes a line, and reports whether it belongs to a section.
func (c *confText) add(line string) bool {
	const largest = 1 << 20

	name, opens := strings.CutSuffix(line, "{")
	if name = strings.TrimSpace(name); c.depth == 0 {
		if !opens || !slices.Contains(confSections, name) {
			return false
		}
		c.repeated = slices.Contains(c.sections, name)
		c.sections = appendNew(c.sections, name)
	}

	switch {
	case strings.HasPrefix(line, "#"):
	case opens:
		c.depth++
	case line == "}":
		c.depth--
	}
	if !c.repeated && c.text.Len() < largest {
		c.text.WriteString(line + "\n")
	}
	return true
}

// complete reports whether a section was found that explain needs.
func (c *confText) complete() bool {
	return slices.Contains(c.sections, confSections[0]) || slices.Contains(c.sections, confSections[1])
}
