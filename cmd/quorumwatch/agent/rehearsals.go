package agent

import (
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/preflight/migrate"
	"github.com/quorumwatch/quorumwatch/internal/statedir"
)

const (
	rehearsalsFile   = "rehearsals.json"
	rehearsalsFormat = 1

	// rehearsalsWait is how long a question waits for a disk that hangs.
	rehearsalsWait = 2 * time.Second
)

// rehearsals keeps the results of preflight migrate --rehearse. It reads its file only when somebody asks.
type rehearsals struct {
	state *statedir.Dir
	mu    sync.Mutex // Only changes take it.
}

// storedRehearsals is the content of rehearsalsFile.
type storedRehearsals struct {
	Results []migrate.Result `json:"results"`
}

// all returns the results, the newest first.
func (rs *rehearsals) all() []migrate.Result {
	var stored storedRehearsals
	_ = rs.state.LoadWithin(rehearsalsWait, rehearsalsFile, rehearsalsFormat, &stored) // Without them, the answer asks for a rehearsal.

	return stored.Results
}

// ServeHTTP answers PUT ?result=JSON on the control socket.
func (rs *rehearsals) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var result migrate.Result
	if r.Method != http.MethodPut || json.Unmarshal([]byte(r.FormValue("result")), &result) != nil {
		http.Error(w, "use PUT with the result of a rehearsal", http.StatusBadRequest)
		return
	}

	rs.mu.Lock()
	defer rs.mu.Unlock()

	if err := rs.state.Save(rehearsalsFile, rehearsalsFormat, storedRehearsals{migrate.Remember(rs.all(), result)}); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}

	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(struct{}{}) // The client may have left.
}
