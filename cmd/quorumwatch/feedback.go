package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/feedback"
	"github.com/quorumwatch/quorumwatch/probe/trace"
)

// writeFeedback downloads the file about the incident that a query selects, and says how to send it.
func (p *process) writeFeedback(ctx context.Context, from agentFlag, query url.Values) error {
	agent, err := p.openAgent(ctx, from)
	if err != nil {
		return err
	}

	var file *feedback.File
	var packets *trace.Trace
	err = agent.Get(ctx, "/api/v1/feedback?"+query.Encode(), agentapi.Slow, func(body io.Reader) (err error) {
		file, packets, err = feedback.Decode(body)
		return err
	})
	if refusal, ok := errors.AsType[*agentapi.Error](err); ok && refusal.Status == http.StatusNotFound && refusal.Place != "" {
		return &hinted{errors.New("this agent cannot write a redacted incident"), "update it, and restart it"}
	}
	if err != nil {
		return err
	}

	var out bytes.Buffer
	if err := text.JSON(&out, file); err != nil {
		return err
	}
	if isTerminal(p.out) {
		name := "quorumwatch-feedback-" + time.Now().Format("20060102-150405") + ".json"
		if err := os.WriteFile(name, out.Bytes(), 0o600); err != nil {
			return err
		}
		out = *bytes.NewBufferString(name + "\n")
	}
	if _, err := out.WriteTo(p.out); err != nil {
		return err
	}

	if packets == nil {
		fmt.Fprintln(p.err, "The agent no longer has the packets of this incident, so the file has no trace.")
	}
	if k := slices.IndexFunc(file.Messages, func(m feedback.Message) bool { return m.Subject == "" }); k >= 0 {
		fmt.Fprintf(p.err, "The notification was sent by the node with nodeid %d. If its text was wrong, create the file on that node.\n", file.Messages[k].By)
	}
	fmt.Fprintf(p.err, "Nothing was sent. Read the file, and attach it to an issue: %s\n", view.IssueURL)
	return nil
}
