package demo

import (
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/view/web"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/agent"
	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/simulation"
)

// messagesPath is where a tour serves its messages.
const messagesPath = "/messages"

// Handler serves the node that is shown at the root, and each node below /nodes/NAME.
func (d *Demo) Handler() http.Handler {
	mux := http.NewServeMux()
	for _, n := range d.cluster.Nodes {
		prefix, page := "/nodes/"+n.Name, &nodeHandler{node: n}
		if mux.Handle(prefix+"/", http.StripPrefix(prefix, page)); n == d.shown {
			mux.Handle("/", page)
		}
	}
	if d.tour() != nil {
		mux.Handle("GET "+messagesPath, &d.inbox)
	}
	return web.Narrated(mux, func() web.Story { return d.story(time.Now()) })
}

// story tells what the script does at a time, and what it does next.
func (d *Demo) story(now time.Time) web.Story {
	s := web.Story{Nodes: "/nodes/"}
	s.Now, s.Next = d.stage.course.tell(now.Sub(d.cluster.Start))

	if all := d.Messages(); len(all) > 0 {
		s.Message, _, _ = strings.Cut(all[len(all)-1], "\n")
		s.Messages = messagesPath
	}
	return s
}

// nodeHandler serves the present agent of a node, which has a new one after a fence.
type nodeHandler struct {
	node *simulation.Node

	mu      sync.Mutex
	agent   *agent.Agent
	handler http.Handler
}

func (h *nodeHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a := h.node.Agent()
	if a == nil {
		w.Header().Set("Refresh", "5")
		http.Error(w, h.node.Name+" is booting.", http.StatusServiceUnavailable)
		return
	}

	h.mu.Lock()
	if a != h.agent {
		h.agent, h.handler = a, a.Handler()
	}
	handler := h.handler
	h.mu.Unlock()

	handler.ServeHTTP(w, r)
}
