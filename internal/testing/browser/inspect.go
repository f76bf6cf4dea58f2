package browser

import (
	"flag"
	"fmt"
	"path/filepath"
	"regexp"
	"testing"

	_ "embed"
)

var pictures = flag.String("pictures", "", "write a picture of each page in the browser into this `directory`")

//go:embed inspect.js
var inspectScript string

// Inspect checks the layout and the console of the open page on each display.
func (b *Browser) Inspect(t *testing.T) { b.InspectAs(t, filepath.Base(t.Name())) }

// InspectAs is Inspect for one of several pages of a test.
func (b *Browser) InspectAs(t *testing.T, name string) {
	for _, d := range []Display{{1200, "light"}, {800, "dark"}, {390, "light"}} {
		b.InspectOn(t, d, name)
	}
}

// InspectOn is Inspect for one display, which stays in use. name is that of the page and its picture.
func (b *Browser) InspectOn(t *testing.T, d Display, name string) {
	b.Use(t, d)

	var faults []string
	b.Eval(t, inspectScript, &faults)
	for _, fault := range faults {
		t.Errorf("%s, %d px, %s: %s", name, d.Width, d.Scheme, fault)
	}

	b.Picture(t, fmt.Sprintf("%s-%d", name, d.Width))

	for _, line := range b.Complaints() {
		t.Error("console: ", line)
	}
}

// Picture writes a picture of the page if the flag -pictures asks for it.
func (b *Browser) Picture(t *testing.T, name string) {
	if *pictures != "" {
		b.Screenshot(t, filepath.Join(*pictures, name+".png"))
	}
}

var pdfPage = regexp.MustCompile(`/Type\s*/Page\b`)

// Print returns the page as a PDF file, and the number of its sheets.
func (b *Browser) Print(t *testing.T) (pdf []byte, sheets int) {
	t.Helper()

	var printed struct{ Data []byte }
	b.call(t, "Page.printToPDF", object{"preferCSSPageSize": true}, &printed)

	return printed.Data, len(pdfPage.FindAll(printed.Data, -1))
}
