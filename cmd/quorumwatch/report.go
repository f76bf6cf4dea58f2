package main

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"gopkg.in/yaml.v3"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/client/agentapi"
	"github.com/quorumwatch/quorumwatch/checker/view"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/config"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/measure"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/remote"
	"github.com/quorumwatch/quorumwatch/probe/size"
)

func newReportCommand(p *process) *cobra.Command {
	var asJSON, asYAML, redact bool
	var publish, key, title string
	cmd := &cobra.Command{
		Use:   "report",
		Short: "Write an HTML report for a colleague or a network provider",
		Long: `report fetches the status and history from this node's agent. It then examines the route to each
peer: it sends pings, a traceroute and packets of many sizes, and reads the interfaces, their
counters and the routes. The result is a self-contained HTML page, which can be viewed offline.

The page is written to standard output, or to a new file if that is a terminal. With --publish, it
is uploaded to a hub ('quorumwatch hub'), and its URL is printed.

The page contains names, addresses and corosync.conf without its secrets. --redact replaces the
names and addresses.

--incident writes the post-mortem of an outage instead: its cause and timeline, the nodes and guests
that went down, and what would have prevented it. For any other incident, or with --provider, it
writes a provider report: one A4 page with both addresses, the time and direction of each outage,
the packets sent and lost in each direction, and the route before and during the fault.

--peer and --since write a provider report for any path and period. --month writes the 30-day
report, or with --at that of a calendar month. None of these sends packets.

If an alert was wrong, --incident with --redact writes a file for a bug report: the incident, its
notifications, its trace, the settings and the versions, without names, addresses and guests.`,
		Example: `  quorumwatch report > cluster.html
  quorumwatch report --redact > forum.html
  quorumwatch report --incident last > outage.html
  quorumwatch report --incident last --provider > proof.html
  quorumwatch report --incident last --redact > wrong.json
  quorumwatch report --peer pve4 --since 3d > proof.html
  quorumwatch report --month > month.html
  quorumwatch report --month --at 2026-11 > november.html
  quorumwatch report --publish https://hub.example.org --key file:/etc/quorumwatch/hub.key`,
		Args: arguments(cobra.NoArgs),
	}
	var from agentFlag
	from.register(p, cmd, agentUsage)
	cmd.Flags().Bool("html", false, "write an HTML page; this is the default")
	cmd.Flags().BoolVar(&asJSON, "json", false, "write JSON (docs/report.md, docs/provider.md)")
	cmd.Flags().BoolVar(&asYAML, "yaml", false, "write YAML")
	cmd.Flags().BoolVar(&redact, "redact", false, "replace names and addresses with consistent pseudonyms")
	cmd.Flags().StringVar(&publish, "publish", "", "send the report to the hub at this `URL`, and print the URL of the report")
	cmd.Flags().StringVar(&key, "key", "", "API `key` of the hub: file:/path or env:NAME")
	cmd.Flags().StringVar(&title, "title", "", "`text` under which a hub lists the report (default: the worst incident of the last 24 hours)")
	cmd.MarkFlagsMutuallyExclusive("html", "json", "yaml", "publish")
	var part pastFlags
	part.register(cmd)

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if _, err := secretFlag("--key", key); err != nil {
			return err
		}

		path, query, err := part.request()
		switch {
		case err != nil:
			return err
		case path != "" && title != "":
			return usage("omit --title", "--title applies only to the full report")
		case redact && part.incident != "" && publish == "":
			if asYAML || cmd.Flags().Changed("html") || part.peer != "" || part.link != "" {
				return usage("omit --html, --yaml, --peer and --link", "--incident with --redact writes JSON, with all paths")
			}
			return p.writeFeedback(cmd.Context(), from, query)
		case path != "" && (redact || publish != ""):
			return usage("a provider needs the addresses, and a hub only accepts the full report",
				"--redact and --publish do not apply to a provider report or the 30-day report")
		case path != "" && asJSON:
			return p.writePast(cmd.Context(), from, path, query, "json")
		case path != "" && asYAML:
			return p.writePast(cmd.Context(), from, path, query, "yaml")
		case path != "":
			return p.writePast(cmd.Context(), from, path, query, "html")
		}

		source, err := p.openAgent(cmd.Context(), from)
		if err != nil {
			return err
		}
		c, err := p.config(nil)
		if err != nil {
			return err
		}
		ctx := cmd.Context()
		d, err := documentOf(ctx, source)
		if err != nil {
			return err
		}
		if reading, err := source.Read(ctx, agentapi.Quick); err == nil { // The document is worth having without its age.
			p.warnIfHung(source, reading)
		}
		if isTerminal(p.err) {
			fmt.Fprintf(p.err, "measuring %d %s...\n", len(d.Report.Paths), format.Plural(len(d.Report.Paths), "path", "paths"))
		}
		if here, err := addRoutes(ctx, c, d); err != nil {
			return err
		} else if !here {
			printError(p.err, &hinted{fmt.Errorf("%s is another host, so the report has no pings, routes and interfaces", d.Report.Node.Name),
				"run 'quorumwatch report' there"})
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		d.Reason = cmp.Or(strings.TrimSpace(title), d.Reason)
		if redact {
			d.Redact()
		}
		switch {
		case publish != "":
			at, err := upload(ctx, publish, remote.Secret(key), d)
			if err == nil {
				_, err = fmt.Fprintln(p.out, at)
			}
			return err
		case asJSON:
			return text.JSON(p.out, d)
		case asYAML:
			return writeYAML(p.out, d)
		case !isTerminal(p.out):
			return share.Page(p.out, d)
		}
		name, err := saveReport("", d, 0o600)
		if err == nil {
			_, err = fmt.Fprintln(p.out, name)
		}
		return err
	}
	return cmd
}

// documentOf downloads the document of an agent.
func documentOf(ctx context.Context, source *agentapi.Agent) (d *share.Document, err error) {
	err = source.Get(ctx, "/api/v1/document", agentapi.Slow, func(r io.Reader) error {
		d, err = share.Decode(r)
		return err
	})
	return d, err
}

// saveReport writes the page to a new file in a directory, and returns its name.
func saveReport(dir string, d *share.Document, mode os.FileMode) (string, error) {
	var page bytes.Buffer
	if err := share.Page(&page, d); err != nil {
		return "", err
	}
	name := filepath.Join(dir, d.Name()+".html")
	return name, os.WriteFile(name, page.Bytes(), mode)
}

// addRoutes adds the routes from this host to its peers, measured with the key of the agents that the report is about. It returns false
// if the document is that of another host.
func addRoutes(ctx context.Context, c config.Config, d *share.Document) (bool, error) {
	h, err := measure.Look(ctx, c, "")
	if err != nil {
		return false, err
	}
	key, keyErr := (&checkFlags{open: !d.Report.Clustered() && c.Probe.KeyFile == ""}).key(h)
	return measure.AddRoutes(ctx, d, func(ctx context.Context, t measure.Target) (size.Result, error) {
		if keyErr != nil {
			return size.Result{}, keyErr
		}
		o, err := measure.Largest(ctx, h.Probes(key, 0), t)
		return o.Largest, err
	}), nil
}

// writeYAML writes a value as YAML, with the names that it has in JSON.
func writeYAML(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	var n yaml.Node
	if err := yaml.Unmarshal(text, &n); err != nil { // JSON is YAML in another style
		return err
	}
	var plain func(*yaml.Node)
	plain = func(n *yaml.Node) {
		n.Style = 0
		for _, c := range n.Content {
			plain(c)
		}
	}
	plain(&n)
	e := yaml.NewEncoder(w)
	e.SetIndent(2)
	return errors.Join(e.Encode(&n), e.Close())
}

// upload sends a document to a hub, and returns the URL of its page.
func upload(ctx context.Context, hub string, key remote.Secret, d *share.Document) (string, error) {
	secret, err := key.Value()
	if err != nil {
		return "", fmt.Errorf("--key: %w", err)
	}
	var body bytes.Buffer
	z := gzip.NewWriter(&body)
	if err := errors.Join(json.NewEncoder(z).Encode(d), z.Close()); err != nil {
		return "", err
	}
	header := http.Header{"Content-Type": {"application/json"}, "Content-Encoding": {"gzip"}}
	if secret != "" {
		header.Set("Authorization", "Bearer "+secret)
	}
	text, err := remote.NewClient(time.Minute).Call(ctx, http.MethodPost, strings.TrimSuffix(hub, "/")+"/api/v1/reports", header, body.Bytes())
	var answer struct{ URL, Error, Hint string }
	if refused, ok := errors.AsType[interface {
		error
		Answer() []byte
	}](err); ok {
		text = refused.Answer()
	}
	_ = json.Unmarshal(text, &answer) // a server that is not a hub may answer anything
	switch {
	case err != nil:
		return "", &hinted{fmt.Errorf("%s: %s", hub, strings.TrimSuffix(err.Error()+": "+answer.Error, ": ")), uploadHint(err, answer.Hint, secret != "")}
	case answer.URL == "":
		return "", &hinted{fmt.Errorf("%s: the answer has no URL", hub), "check that this is a quorumwatch hub"}
	}
	return answer.URL, nil
}

// uploadHint says what to do after a failed upload. ofHub is the hint in the answer of a hub, or "".
func uploadHint(err error, ofHub string, hasKey bool) string {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](err); untrusted {
		return "use a name that the hub's certificate has; if your own CA has signed it, name the CA's file in the variable SSL_CERT_FILE"
	}

	refused, answered := errors.AsType[interface {
		error
		Status() int
	}](err)

	switch {
	case !answered:
		return "check the URL of the hub, and that the hub is running"
	case !hasKey && refused.Status() == http.StatusForbidden:
		return "create an upload key on your account page on the hub, save it in a file, and add --key file:PATH"
	case ofHub == "" && refused.Status() == http.StatusRequestEntityTooLarge:
		return "raise the limit of the proxy in front of the hub, such as client_max_body_size of nginx"
	}
	return cmp.Or(ofHub, "check the URL of the hub, and --key")
}

const (
	reportEvery  = 5 * time.Second // between evaluations of the rules
	reportsQuiet = time.Hour       // minimum time between reports
	reportsKept  = 20              // files
	reportLoss   = 0.1
)

// reportRules decides when an agent makes a report by itself.
type reportRules struct {
	rules  config.Reports
	looked time.Time // when due was last called
	last   time.Time // when it last returned a reason
}

// due returns why a report should be made now, or "".
func (m *reportRules) due(r *checker.Report) (reason string) {
	before := m.looked
	m.looked = r.At
	if before.IsZero() || !m.last.IsZero() && r.At.Sub(m.last) < reportsQuiet {
		return ""
	}
	if m.rules.Incidents {
		if i := slices.IndexFunc(r.Past, func(i checker.Incident) bool { return i.Ended.After(before) }); i >= 0 {
			reason = "An incident ended: " + view.Fault(&r.Past[i])
		}
	}
	for i := range r.Paths {
		p := &r.Paths[i]
		for _, w := range p.Windows {
			if m.rules.Loss && reason == "" && w.Length.Duration() == time.Minute && w.Covered >= w.Length*9/10 && w.LossRatio > reportLoss {
				reason = fmt.Sprintf("The path to %s on link %d lost %s in a minute", p.Peer.Name, p.Link, format.Percent(w.LossRatio))
			}
		}
	}
	if reason != "" {
		m.last = r.At
	}
	return reason
}

// makeReports makes reports by rule until ctx ends.
func makeReports(ctx context.Context, a *agent.Agent, c config.Config) {
	m := reportRules{rules: c.Reports}
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(reportEvery):
		}
		r := a.Report()
		if r == nil {
			continue
		}
		reason := m.due(r)
		if reason == "" {
			continue
		}
		if place, err := makeReport(ctx, a, c, reason); err != nil {
			a.Log().Error().Err(err).Msg("the report could not be created")
		} else {
			a.Log().Info().Str("reason", reason).Str("place", place).Msg("report made")
		}
	}
}

// makeReport makes a report and publishes it, or else writes it to a file.
func makeReport(ctx context.Context, a *agent.Agent, c config.Config, reason string) (place string, err error) {
	d, err := a.Document()
	if err != nil {
		return "", err
	}
	d.Reason = reason
	if _, err := addRoutes(ctx, c, d); err != nil {
		return "", err
	}
	hub, err := c.Reports.Hub.Value()
	if err != nil {
		return "", err
	}
	if hub != "" {
		return upload(ctx, hub, c.Reports.Key, d)
	}
	dir := filepath.Join(c.StateDir, "reports")
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return "", err
	}
	if place, err = saveReport(dir, d, 0o640); err != nil {
		return "", err
	}
	old, err := filepath.Glob(filepath.Join(dir, "quorumwatch-*.html")) // sorted; the names end with the time
	for _, name := range old[:max(0, len(old)-reportsKept)] {
		err = errors.Join(err, os.Remove(name))
	}
	return place, err
}
