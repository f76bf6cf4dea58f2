package hub

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

const (
	// uploadTimeout allows for slow connections; other requests have a shorter timeout.
	uploadTimeout = 2 * time.Minute

	// linkLifetime is how long the link returned by an upload is valid.
	linkLifetime = 30 * 24 * time.Hour

	// These bound the memory of the hub: a decoded report takes several times its size.
	maxReceiving = 8
	maxDecoding  = 2
	maxWait      = 30 * time.Second

	// oldestReport is the first version of checker.Report that 'quorumwatch report' wrote.
	oldestReport = 2
)

// slots limits how many requests do something at the same time.
type slots chan struct{}

// do runs f when a slot is free.
func (s slots) do(ctx context.Context, f func() error) error {
	ctx, stop := context.WithTimeout(ctx, maxWait)
	defer stop()

	select {
	case s <- struct{}{}:
		defer func() { <-s }()
		return f()
	case <-ctx.Done():
		return &failure{http.StatusServiceUnavailable, "the hub is busy with other requests", "try again in a minute"}
	}
}

var errTooLarge = &failure{
	http.StatusRequestEntityTooLarge, fmt.Sprintf("the report is larger than %d MB", share.MaxBytes>>20), "create the report for fewer hosts",
}

// upload stores a report and returns its address. It answers after the report is on disk.
func (h *hub) upload(w http.ResponseWriter, r *http.Request, by store.Token) error {
	if r.ContentLength > share.MaxBytes {
		return errTooLarge
	}

	// Tests without a connection do not support deadlines.
	deadline := time.Now().Add(maxWait + uploadTimeout)
	connection := http.NewResponseController(w)
	_ = connection.SetReadDeadline(deadline)
	_ = connection.SetWriteDeadline(deadline.Add(2 * maxWait))

	var report store.Report
	err := h.receiving.do(r.Context(), func() error {
		text, err := receive(w, r)
		if err != nil {
			return err
		}

		return h.decoding.do(r.Context(), func() (err error) {
			report, err = h.add(r.Context(), by, text)
			return err
		})
	})
	if err != nil {
		return err
	}

	id := report.ID.String()
	url := h.URL + "/reports/" + id
	if by.Audience == store.ByLink {
		link := store.Token{Owner: by.Owner, Scope: store.Link, Name: "upload with key " + by.Name, Report: report.ID, Expires: time.Now().Add(linkLifetime)}
		secret, err := h.Store.Issue(r.Context(), link)
		if err != nil {
			return err
		}
		url = h.URL + "/s/" + secret
	}

	r.SetPathValue("id", id) // The audit log takes its subject from here.
	r.SetPathValue(logDetail, "visible to "+describeAudience(by.Audience, false))
	reply(w, http.StatusCreated, map[string]string{"id": id, "url": url})
	return nil
}

// receive returns the uncompressed body of an upload.
func receive(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	body := io.Reader(http.MaxBytesReader(w, r.Body, share.MaxBytes))
	if r.Header.Get("Content-Encoding") == "gzip" {
		z, err := gzip.NewReader(body)
		if err != nil {
			return nil, &failure{http.StatusBadRequest, "invalid gzip data", "compress the report again, or send it uncompressed"}
		}
		body = z
	}

	text, err := io.ReadAll(io.LimitReader(body, share.MaxBytes+1))
	if _, cut := errors.AsType[*http.MaxBytesError](err); cut || len(text) > share.MaxBytes {
		return nil, errTooLarge
	}
	if err != nil {
		return nil, &failure{http.StatusBadRequest, "incomplete or damaged upload: " + err.Error(), "send the report again"}
	}

	return text, nil
}

// add checks an uploaded document and stores it.
func (h *hub) add(ctx context.Context, by store.Token, text []byte) (store.Report, error) {
	d, err := share.Decode(bytes.NewReader(text))
	if err != nil && isStatus(text) {
		err = &store.Error{Reason: "this is the output of 'quorumwatch status --json'", Hint: "send the output of 'quorumwatch report --json'"}
	}
	if err != nil {
		return store.Report{}, err
	}

	if version := d.Report.Schema; version < oldestReport || version > checker.SchemaVersion {
		return store.Report{}, &store.Error{
			Reason: fmt.Sprintf("report.schema: unknown version %d (want %d)", version, checker.SchemaVersion),
			Hint:   "the file must come from 'quorumwatch report --json' of the hub's version or an older one",
		}
	}

	audience := by.Audience
	if audience == store.ByLink {
		audience = store.Private
	}

	return h.Store.Add(ctx, store.Upload{Owner: by.Owner, Audience: audience, Text: text, Document: d, ASN: h.ASN, Limits: h.Limits})
}

// isStatus reports whether a text is a checker.Report without the document around it.
func isStatus(text []byte) bool {
	var top struct{ Cluster, Node, Report *struct{} }
	return json.Unmarshal(text, &top) == nil && top.Cluster != nil && top.Node != nil && top.Report == nil
}
