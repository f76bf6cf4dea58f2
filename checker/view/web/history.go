package web

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/history"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/input"
)

// Limits of one request for the history.
const (
	maxPoints   = 3000 // of a series
	usualPoints = 240

	// A longer answer is sent in parts. That of all paths of a large cluster has tens of megabytes.
	partSize = 512 << 10
)

// history handles /api/v1/history?last=24h&step=3m&peer=b1&link=0. Without peer it returns the history of the ring, with peer=* that of all paths.
func (h handler) history(w http.ResponseWriter, r *http.Request) {
	rep := h.current(w)
	if rep == nil {
		return
	}

	q := r.URL.Query()
	last, step, err := span(q)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}

	peer, link := q.Get("peer"), input.LinkNumber(q.Get("link"))
	series := selectSeries(rep, peer, link)
	if len(series) == 0 {
		http.Error(w, fmt.Sprintf("no path from %s to %q, link %q", rep.Node.Name, peer, link), http.StatusNotFound)
		return
	}

	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	head := share.History{Node: rep.Node, From: rep.At.Add(-last), To: rep.At, Step: checker.Seconds(step), Series: []share.Series{}}
	out := &parts{client: w}

	switch err := h.writeHistory(out, r, head, series); {
	case err == nil || out.gone || r.Context().Err() != nil:
	case out.begun:
		panic(http.ErrAbortHandler) // The status is sent, so only a broken connection can tell the client.
	default:
		http.Error(w, "reading the history: "+err.Error(), http.StatusInternalServerError)
	}
}

// selectSeries returns the series that the parameters peer and link name, without points.
func selectSeries(rep *checker.Report, peer, link string) (all []share.Series) {
	if peer == "" {
		return []share.Series{{}}
	}

	for i := range rep.Paths {
		p := &rep.Paths[i]
		toPeer := peer == "*" || peer == p.Peer.Name || peer == strconv.Itoa(int(p.Peer.ID))
		if toPeer && (link == "" || link == strconv.Itoa(p.Link)) {
			all = append(all, share.Series{Peer: new(p.Peer), Link: p.Link})
		}
	}
	return all
}

// writeHistory writes the JSON of head with the series. It holds the points of a few series at a time, because they are large.
func (h handler) writeHistory(out *parts, r *http.Request, head share.History, series []share.Series) error {
	if err := out.openList(head); err != nil {
		return err
	}

	pointsOfOne := int(head.To.Sub(head.From)/head.Step.Duration()) + 1
	separator := ""

	for group := range slices.Chunk(series, max(maxPoints/pointsOfOne, 1)) {
		lists, err := encodePoints(r.Context(), h.History, head, group)
		if err != nil {
			return err
		}

		for i, s := range group {
			out.WriteString(separator)
			separator = ","

			s.Points = []history.Point{}
			if err := out.openList(s); err != nil {
				return err
			}
			out.Write(lists[i])
			out.WriteString(listEnd)
		}

		if out.Len() >= partSize {
			if err := out.flush(); err != nil {
				return err
			}
		}
	}

	out.WriteString(listEnd + "\n")
	return out.send()
}

// parts collects an answer, and passes it to the client piece by piece.
type parts struct {
	bytes.Buffer
	client http.ResponseWriter

	// begun is set once the client has a part.
	begun bool
	// gone is set if the client did not take one.
	gone bool
}

// listEnd closes a JSON object whose last field is a list.
const listEnd = "]}"

// openList adds an object whose last field is an empty list, but leaves that list open.
func (p *parts) openList(object any) error {
	text, err := json.Marshal(object)
	p.Write(bytes.TrimSuffix(text, []byte(listEnd)))
	return err
}

// send writes what was collected.
func (p *parts) send() error {
	_, err := p.client.Write(p.Bytes())
	p.Buffer = bytes.Buffer{} // A slow client should not keep the memory.
	p.begun = true
	p.gone = err != nil
	return err
}

// flush sends a part that is not the last.
func (p *parts) flush() error {
	if err := p.send(); err != nil {
		return err
	}

	err := http.NewResponseController(p.client).Flush()
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	p.gone = err != nil
	return err
}

// span parses the parameters last (default 1h) and step (default last/240).
func span(q url.Values) (last, step time.Duration, err error) {
	read := func(name string, usual, least, most time.Duration) time.Duration {
		text := q.Get(name)
		if text == "" {
			return usual
		}
		d, parseErr := input.ParseDuration(text)
		if (parseErr != nil || d < least || d > most) && err == nil {
			err = fmt.Errorf("%s: invalid duration %q (want %s to %s)", name, text, least, most)
		}
		return d
	}
	last = read("last", time.Hour, time.Minute, history.MaxAge)
	step = read("step", last/usualPoints, last/maxPoints, last)
	for _, s := range []time.Duration{history.Step, time.Minute, 5 * time.Minute} { // multiples of the stored steps are read fastest
		if step > s {
			step = step.Truncate(s)
		}
	}
	return last, max(step, history.Step), err
}
