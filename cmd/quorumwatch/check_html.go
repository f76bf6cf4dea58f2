package main

import (
	"html/template"
	"io"
	"strings"

	"github.com/quorumwatch/quorumwatch/checker/view/page"
	"github.com/quorumwatch/quorumwatch/checker/view/text"
	"github.com/quorumwatch/quorumwatch/checker/whatif"
)

const answerStyle = `h1 { margin: 26px 0 12px; font-size: 22px; padding-left: 12px; border-left: 8px solid var(--unk); }
h1.good { border-color: var(--ok); }
h1.change { border-color: var(--warnfill); }
h1.bad { border-color: var(--critfill); }
.verdict { max-width: 50em; margin-bottom: 12px; font-size: 17px; overflow-wrap: anywhere; }
pre { margin-bottom: 32px; }
`

var answerPage = template.Must(page.NewTemplate(answerStyle).Parse(`{{head (print "quorumwatch check: " .Answer)}}
<h1 class="{{.Answer}}">quorumwatch check: {{.Answer}}</h1>
<p class="verdict">{{.Text}}</p>
{{with .Check}}<p>Measured until {{.At.UTC.Format "2006-01-02 15:04:05 UTC"}}</p>
{{end -}}
<pre>{{.Details}}</pre>
</html>
`))

// writeAnswerPage writes an answer as a page that needs no other file.
func writeAnswerPage(w io.Writer, r *whatif.Report, columns int) error {
	var details strings.Builder
	if err := text.WhatIf(&details, r, columns, false); err != nil {
		return err
	}

	return answerPage.Execute(w, struct {
		*whatif.Report
		Details string
	}{r, details.String()})
}
