package compat

import (
	"encoding"
	"maps"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/share"
	"github.com/quorumwatch/quorumwatch/checker/units"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// mostWords is more than the length of any list of words.
const mostWords = 64

const aboutNewWords = `Commands and hubs of that release refuse the whole report because of one such word.
Keep the list as it is. Put the new word in a new field (a string type, with omitempty), and the nearest old word in the
old field. If the code needs the new value in the old Go type, give the struct that contains it a MarshalJSON that writes
both fields, as checker.Outcome has one, and an UnmarshalJSON that prefers the new field. Keys of maps count, too.`

// TestOnlyReleasedWords: no list of words in the JSON form of a report has a word that a release refuses.
// testdata/RELEASE/words.txt has the places at which that release accepts only certain words.
func TestOnlyReleasedWords(t *testing.T) {
	written := map[string][]string{}
	for n := range mostWords {
		document := filled[share.Document]()
		setWords(reflect.ValueOf(document), n)
		collectWords(written, "", decode[any](t, encode(t, document)))
	}

	for _, r := range releasesFor(t, "words") {
		for _, line := range readLines(t, r.file("words.txt")) {
			place, list, _ := strings.Cut(line, ": ")
			if len(written[place]) == 0 {
				t.Errorf("today's report has no word at %s", place)
			}

			for _, word := range written[place] {
				if !slices.Contains(strings.Fields(list), word) {
					t.Errorf("%s can be %q, which %s does not know.\n%s", place, word, r.name, aboutNewWords)
				}
			}
		}
	}
}

// collectWords adds the strings in a JSON value to those of their places. The place of an object's keys ends with {}.
func collectWords(words map[string][]string, place string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for key, element := range value {
			collectWords(words, place+"{}", key)
			collectWords(words, strings.TrimPrefix(place+"."+key, "."), element)
		}
	case []any:
		for _, element := range value {
			collectWords(words, place+"[]", element)
		}
	case string:
		if !slices.Contains(words[place], value) {
			words[place] = append(words[place], value)
		}
	}
}

// setWords gives each enumerated value in v the word with the number n, or its first word if it has too few.
func setWords(v reflect.Value, n int) {
	switch v.Kind() {
	case reflect.Pointer:
		setWords(v.Elem(), n)
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Type().Field(i); field.IsExported() || field.Anonymous {
				setWords(v.Field(i), n)
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			setWords(v.Index(i), n)
		}
	case reflect.Map:
		for _, key := range v.MapKeys() {
			element := withWords(v.MapIndex(key), n)
			v.SetMapIndex(key, reflect.Value{})
			v.SetMapIndex(withWords(key, n), element)
		}
	default:
		if !v.IsValid() || !v.CanSet() || !v.CanInt() && !v.CanUint() {
			return
		}

		value := reflect.ValueOf(n).Convert(v.Type())
		if enumerated, ok := value.Interface().(encoding.TextMarshaler); ok {
			v.Set(value)
			if word, _ := enumerated.MarshalText(); string(word) == units.Word(nil, n) {
				v.SetZero()
			}
		}
	}
}

// withWords is setWords for a value that cannot be set.
func withWords(v reflect.Value, n int) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	setWords(copied, n)
	return copied
}

// troubledDocument returns the document of a cluster that is split, with open and past incidents.
func troubledDocument() *share.Document {
	now := time.Now()
	report := checkertest.Cluster{Nodes: 4, Sites: 2, Links: 2, Device: true}.Report(now, checkertest.Split)

	ended := report.Incidents[0]
	ended.Ended = now
	ended.Evidence = map[checker.Cause]checker.Seconds{ended.Cause: 1}
	report.Past = append(report.Past, ended)

	return &share.Document{Schema: share.SchemaVersion, Made: now, Version: "test", Report: report}
}

// readers are the parts of one version that read the reports of agents.
type readers struct {
	*host
	program string
	agent   *recordedAgent
}

// newReaders starts the hub of a program, with the keys that a release has stored.
func newReaders(t *testing.T, program string, r release) *readers {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(r.file("stored"))); err != nil {
		t.Fatal(err)
	}

	h := newHost(t, dir)
	h.serve(hubURL, program, "hub")
	return &readers{h, program, newRecordedAgent(h)}
}

// refusals gives the JSON form of a document to each reader, and returns the complaints by reader.
func (r *readers) refusals(document string) map[string]string {
	r.agent.replay(recording{report: encode(r.t, decode[map[string]any](r.t, document)["report"])})
	refused := map[string]string{}

	// Only a report that was read has figures.
	if out := r.run(r.program, "status", "--nagios"); !strings.Contains(out.stdout, "'token'=") {
		refused["status"] = out.stdout + out.stderr
	}
	if out := r.run(r.program, "incidents"); out.status != 0 || !strings.Contains(out.stdout, "over, was") {
		refused["incidents"] = out.stdout + out.stderr
	}

	upload := r.request(http.MethodPost, hubURL+"/api/v1/reports", document, r.bearer("hub-upload.key")...)
	if upload.status != http.StatusCreated {
		refused["hub"] = upload.body
		return refused
	}

	id, key := decode[struct{ ID string }](r.t, upload.body).ID, r.bearer("hub-read.key")
	if page := r.get(hubURL+"/reports/"+id, key...); page.status != http.StatusOK {
		refused["hub's page"] = page.body
	}
	if download := r.get(hubURL+"/api/v1/reports/"+id, key...); download.body != document {
		refused["hub's download"] = download.body
	}
	return refused
}

// TestOldReaders: status, incidents and the hub of a release read today's reports with every cause, and every other word.
func TestOldReaders(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()

	for _, r := range releasesFor(t, "words") {
		old := newReaders(t, build(t, r.sources(t)), r)

		tried := map[string]bool{}
		for n := range mostWords {
			document := troubledDocument()
			setWords(reflect.ValueOf(document), n)

			cause := document.Report.Past[0].Cause.String()
			if tried[cause] { // No list is longer than that of the causes.
				continue
			}
			tried[cause] = true

			if refused := old.refusals(encode(t, document)); len(refused) > 0 {
				t.Errorf("%s refuses a report with the cause %s: %q\n%s", r.name, cause, refused, aboutNewWords)
			}
		}

		// This shows that the test sees a refusal.
		later := strings.ReplaceAll(encode(t, troubledDocument()), `"cause":"cut"`, `"cause":"flood"`)
		if refused := slices.Sorted(maps.Keys(old.refusals(later))); !slices.Equal(refused, []string{"hub", "incidents", "status"}) {
			t.Errorf("of %s, only %q refuse an unknown cause", r.name, refused)
		}
	}
}

// TestLaterWords: today's readers accept a report in which every word is new, and do not call that cluster safe.
func TestLaterWords(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	r := releasesFor(t, "words")[0]
	places := map[string]bool{}
	for _, line := range readLines(t, r.file("words.txt")) {
		place, _, _ := strings.Cut(line, ": ")
		places[place] = true
	}

	today := newReaders(t, build(t, root), r)
	later := encode(t, withLaterWords(places, "", decode[any](t, encode(t, troubledDocument()))))
	if refused := today.refusals(later); len(refused) > 0 {
		t.Errorf("refused: %q", refused)
	}

	status := today.run(today.program, "status")
	if status.status != 1 || !strings.Contains(status.stdout, "Unknown") || strings.Contains(status.stdout, "Safe") {
		t.Errorf("status: %+v, want a warning and an unknown standing", status)
	}
}

// withLaterWords returns a JSON value with a word that nobody knows at some places.
func withLaterWords(places map[string]bool, place string, value any) any {
	switch value := value.(type) {
	case map[string]any:
		changed := map[string]any{}
		for key, element := range value {
			element = withLaterWords(places, strings.TrimPrefix(place+"."+key, "."), element)
			changed[withLaterWords(places, place+"{}", key).(string)] = element
		}
		return changed
	case []any:
		for i := range value {
			value[i] = withLaterWords(places, place+"[]", value[i])
		}
	case string:
		if places[place] {
			return "later"
		}
	}
	return value
}
