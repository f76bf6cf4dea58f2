package agent

import (
	"net/http"
	"net/http/httptest"
	"net/url"
)

// Control answers a request as the control socket does.
func (a *Agent) Control(method, target string) (code int, body string) {
	w := httptest.NewRecorder()
	c := control{silences: a.silences, deliveries: a.notifier.deliveries, reports: a.reports}
	c.ServeHTTP(w, httptest.NewRequest(method, target, nil))

	return w.Code, w.Body.String()
}

// Tested reports a result as `alerts test` does.
func (a *Agent) Tested(receiver, failure string) {
	a.Control(http.MethodPut, "/tested?"+url.Values{"receiver": {receiver}, "error": {failure}}.Encode())
}

// FailedCalls counts the failed calls to the first receiver.
func (a *Agent) FailedCalls() uint64 { return a.notifier.receivers.Load().all[0].Stats().Failed }
