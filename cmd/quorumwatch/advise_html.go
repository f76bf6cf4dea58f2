package main

import (
	"html/template"
	"io"
	"slices"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const requestStyle = answerStyle + `h2 { margin: 22px 0 6px; font-size: 17px; }
p, li { max-width: 56em; margin-bottom: 6px; overflow-wrap: anywhere; }
ol, ul { padding-left: 24px; }
ul { list-style: disc; }
ol { list-style: decimal; }
th, td { padding: 5px 12px 5px 0; border-bottom: 1px solid var(--unk); text-align: left; vertical-align: top; }
td:first-child { white-space: nowrap; }
td:last-child { white-space: normal; }
pre { margin: 4px 0 8px; white-space: pre-wrap; overflow-wrap: anywhere; }
li, tr { break-inside: avoid; }
h2 { break-after: avoid; }
`

// stepsTemplate defines the template "steps", for a list of manual.Step.
const stepsTemplate = `{{define "steps"}}<ol>{{range .}}<li>{{capital .Text}}.{{range .Commands}}<pre>{{.}}</pre>{{end}}</li>
{{end}}</ol>{{end}}`

var requestPage = template.Must(page.NewTemplate(requestStyle).Funcs(template.FuncMap{"capital": format.Capital}).Parse(stepsTemplate + `
{{- if .Procedure}}{{head (print "quorumwatch plan: " .Text)}}{{else}}{{head (print "quorumwatch advise: " .Answer)}}{{end}}
<h1 class="{{.Answer}}">{{if .Proposals}}Change request{{else}}quorumwatch advise{{end}}: {{.Text}}</h1>
<p>{{with .Cluster}}Cluster {{.}}, {{end}}{{.At.UTC.Format "2006-01-02 15:04 UTC"}}</p>
{{with .Reasons}}<h2>Why</h2>{{range .}}<p>{{capital .}}.</p>{{end}}{{end}}
{{range $p := .Proposals}}
{{- if ne .Text $.Text}}<h2>{{capital .Text}}</h2>{{end}}
{{- with .Request}}
{{- with .Keys}}<h2>Changes in corosync.conf</h2>
<table><tr><th>Key</th><th>Old value</th><th>New value</th><th>Reason</th></tr>
{{range .}}<tr><td><code>{{.Key}}</code></td><td>{{.OldText}}</td><td>{{.NewText}}</td><td>{{.Reason}}</td></tr>
{{end}}</table>{{end}}
<h2>Risk</h2><ul>{{range .Risks}}<li>{{.}}</li>{{end}}</ul>
<h2>Downtime</h2><p>{{.Downtime}}</p>
{{- end}}
{{with .Steps}}<h2>Steps</h2>{{template "steps" .}}{{end}}
{{- with .Request}}
<h2>How to verify</h2>{{template "steps" .Verify}}
{{with .WayBack}}<h2>Rollback, only if the change has to be undone</h2>{{template "steps" .}}{{end}}
{{- end}}
{{end -}}
{{range .Jobs}}{{if not .Set}}<h2>A job that needs a bandwidth limit</h2><p>{{capital .Text}}. {{capital .Step}}</p>{{with .Command}}<pre>{{.}}</pre>{{end}}{{end}}{{end}}
{{with .Recommendation}}<h2>Packet loss</h2><p>{{.Text}}</p>{{end}}
{{with .Notes}}<h2>Notes</h2>{{range .}}<p>{{capital .}}</p>{{end}}{{end}}
{{with .Next}}<h2>Next</h2>{{range .}}<p>{{capital .}}.</p>{{end}}{{end}}
</html>
`))

// writeRequestPage writes the answer of advise, or the procedure of plan, as a page that can be printed, and needs no other file.
func writeRequestPage(w io.Writer, r *whatif.Report) error {
	if p := r.Procedure; p != nil {
		request := *r
		request.Text, request.Proposals, request.Recommendation = p.Text, []whatif.Proposal{*p}, nil
		request.Reasons = slices.Concat([]string{r.Text}, r.Reasons)
		r = &request
	}

	return requestPage.Execute(w, struct {
		*whatif.Report
		Cluster string
		At      time.Time
	}{r, r.ClusterName(), time.Now()})
}
