package main

import (
	"html/template"
	"io"

	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

const siteStyle = requestStyle + `h1.no-go { border-color: var(--critfill); }
h1.go { border-color: var(--ok); }
table { width: 100%; table-layout: fixed; border-collapse: collapse; }
th, td, td:first-child { padding-right: 10px; border-color: var(--line); white-space: normal; overflow-wrap: anywhere; }
th:nth-child(1) { width: 13%; } th:nth-child(2) { width: 9%; } th:nth-child(3) { width: 32%; } th:nth-child(4) { width: 24%; }
.pass { color: var(--ok); } .fail { color: var(--crit); }
td div + div { margin-top: 3px; }
.facts p { margin: 0; max-width: none; }
@media screen and (max-width: 700px) {
  table, tbody, tr, td { display: block; }
  tr:first-child { display: none; }
  tr { padding: 8px 0; border-bottom: 1px solid var(--line); }
  td, td:first-child { padding: 1px 0; border: 0; }
  td:nth-child(4)::before { content: "Limit: "; } td:nth-child(5)::before { content: "Source: "; }
}
@page { margin: 12mm; }
@media print {
  body { font-size: 9.5px; line-height: 1.3; }
  table { font-size: 9px; }
  td div + div { margin-top: 1px; }
  h1 { margin: 0 0 6px; font-size: 15px; }
  h2 { margin: 8px 0 2px; font-size: 11px; }
  p, li { max-width: none; margin-bottom: 1px; }
  th, td, td:first-child { padding: 2px 8px 2px 0; font-size: inherit; }
  pre { margin: 1px 0; padding: 1px 4px; font-size: 8.5px; }
}
`

var sitePage = template.Must(page.NewTemplate(siteStyle).Funcs(template.FuncMap{"capital": format.Capital, "result": resultOf}).Parse(stepsTemplate + `
{{- head (print .Label ": quorumwatch site check")}}
<h1 class="{{.Site.Verdict}}">{{.Label}}: {{.Text}}</h1>
<div class="facts">{{with .ClusterName}}<p><b>Name:</b> {{.}}</p>{{end}}
{{- range .Facts}}<p><b>{{capital (index . 0)}}:</b> {{index . 1}}</p>{{end}}</div>
{{with .Site.NextSteps}}<h2>What to do next</h2>{{template "steps" .}}{{end}}
<h2>Criteria</h2>
<table><tr><th>Criterion</th><th>Result</th><th>Found</th><th>Limit</th><th>Source of the limit</th></tr>
{{range .Site.Criteria}}<tr><td><b>{{capital .Name}}</b></td><td class="{{.Status}}"><b>{{result .Status}}</b></td>
<td>{{range .Measured}}<div>{{.}}</div>{{end}}</td><td>{{.Limit}}</td><td class="dim">{{.Source}}</td></tr>
{{end}}</table>
{{with .Site.Order}}<h2>Order of the move, once the verdict is GO</h2>{{template "steps" .}}{{end}}
<h2>Not covered by this verdict</h2><ul>{{range .Site.NotCovered}}<li>{{.}}</li>{{end}}</ul>
</html>
`))

func resultOf(status whatif.Status) string {
	return map[whatif.Status]string{whatif.Pass: "met", whatif.Fail: "NOT MET", whatif.NotKnown: "open"}[status]
}

// writeSitePage writes the verdict on a site as a page that can be printed, and needs no other file.
func writeSitePage(w io.Writer, r *whatif.Report) error {
	return sitePage.Execute(w, struct {
		*whatif.Report
		Facts [][2]string
	}{r, text.SiteFacts(r)})
}
