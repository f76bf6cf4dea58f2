package preflight

import (
	"net/url"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/checkertest"
)

// TestEveryKind checks that address, command line and manual agree about each row of the table.
func TestEveryKind(t *testing.T) {
	r := checkertest.Cluster{Nodes: 4, Sites: 2, Links: 2, Device: true}.Report(time.Now(), checkertest.Healthy)

	manual, err := os.ReadFile("../../docs/preflight.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, kind := range Kinds() {
		if !strings.Contains(string(manual), "preflight "+kind.Name) {
			t.Errorf("the manual lacks preflight %s", kind.Name)
		}

		offers, applies := kind.Offers(r)
		if !applies || len(offers) == 0 {
			t.Errorf("%s offers nothing", kind.Name)
		}

		for _, o := range offers {
			if q, err := FromQuery(Query(o.Question)); err != nil || !reflect.DeepEqual(q, o.Question) {
				t.Errorf("the address of %+v asks %+v: %v", o.Question, q, err)
			}

			words := strings.Fields(Command(o.Question))
			name, args := words[2], words[3:]
			least, most := kind.Arity()
			if name != kind.Name || len(args) < least || len(args) > most || !reflect.DeepEqual(kind.FromArguments(args), o.Question) {
				t.Errorf("%q does not ask %+v", words, o.Question)
			}
		}
	}
}

// FuzzFromQuery checks that the address of a question asks that question.
func FuzzFromQuery(f *testing.F) {
	for _, query := range []string{"stop=a&stop=b", "link=1&at=a", "at=a", "device", "from=a&to=", "site=a&stop=b", "site=&link=0"} {
		f.Add(query)
	}

	f.Fuzz(func(t *testing.T, query string) {
		form, _ := url.ParseQuery(query) // A server, too, uses what is valid.
		q, err := FromQuery(form)
		if err != nil {
			return
		}

		if again, err := FromQuery(Query(q)); err != nil || !reflect.DeepEqual(again, q) {
			t.Errorf("%q asks %+v, whose address asks %+v: %v", query, q, again, err)
		}
	})
}
