package compat

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/checkertest"
	"github.com/quorumwatch/quorumwatch/checker/view/share"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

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

// TestLaterWords: today's readers accept a report in which every word is new, and do not call that cluster safe.
func TestLaterWords(t *testing.T) {
	tier.Long(t)
	t.Parallel()

	places := map[string]bool{}
	for _, place := range readLines(t, "testdata/word_places.txt") {
		places[place] = true
	}

	today := newReaders(t, build(t, root), lastRelease(t))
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
