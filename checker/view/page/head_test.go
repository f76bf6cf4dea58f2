package page

import (
	"html/template"
	"strings"
	"testing"
)

func TestPage(t *testing.T) {
	var out strings.Builder
	page := template.Must(NewTemplate("p { top: 0 }").Parse("{{head .}}<p>{{.}}"))
	if err := page.Execute(&out, "</title><i>"); err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{"<title>&lt;/title&gt;&lt;i&gt;</title>", baseStyle + "p { top: 0 }</style><p>&lt;/title&gt;"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing:\n%s", want, &out)
		}
	}
}
