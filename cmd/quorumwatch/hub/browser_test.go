package hub

import (
	"fmt"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/testing/browser"
	"github.com/quorumwatch/quorumwatch/internal/testing/tier"
)

// TestBrowser deletes, withdraws and removes with the mouse. The hub's policy lets no script of a page run.
func TestBrowser(t *testing.T) {
	tier.Long(t)
	tier.RealTime(t)

	w := newWorld(t, filepath.Join(t.TempDir(), "hub.db"))
	text := document(t, "prod", "192.0.2.1")
	public, group, linked, old := w.upload(store.Public, text), w.upload("ops", text), w.upload(store.Private, text), w.upload(store.Public, text)
	w.issue("owner", store.Link, "", linked)

	server := httptest.NewUnstartedServer(nil)
	home := "http://" + server.Listener.Addr().String()
	handler, err := New(Config{Store: w.db, URL: home})
	w.must(err)
	server.Config.Handler = handler
	server.Start()
	defer server.Close()

	b := browser.Start(t)
	signIn := func(name string) {
		b.Open(t, home+"/login")
		b.Eval(t, fmt.Sprintf(`(f => (f.name.value = %q, f.password.value = %q))(document.querySelector("main form").elements)`, name, password), new(string))
		b.Click(t, "main button")
	}
	look := func(name string, parts ...string) (shown string) {
		b.Eval(t, "document.body.innerText", &shown)
		w.wantIn(shown, parts...)
		t.Run(name, b.Inspect)
		return shown
	}
	button := func(action string) string { return fmt.Sprintf("form[action=%q] button", action) }

	signIn("owner")
	look("list", "anyone with a link", "group ops", "everybody")

	sharing := "/reports/" + old.String()
	b.Click(t, fmt.Sprintf("a[href=%q]", sharing+"/sharing"))
	b.Click(t, button(sharing+"/audience"))
	look("sharing", "Now visible to: everybody")

	b.Click(t, button(sharing+"/delete"))
	b.Click(t, "main form a")
	b.Click(t, button(sharing+"/delete"))
	look("delete", "Delete this report?")
	b.Click(t, "main button")
	look("deleted", "is deleted")

	var notices int
	b.Open(t, home)
	if b.Eval(t, `document.querySelectorAll(".notice").length`, &notices); notices > 0 {
		t.Error("the notice is shown twice")
	}

	signIn("administrator")
	look("list-of-administrator", "Withdraw")
	b.Click(t, `a[href="/admin"]`)
	b.Click(t, `a[href="/admin/reports"]`)
	look("shared", group.String(), linked.String(), public.String())
	b.Click(t, button("/admin/reports/"+linked.String()+"/withdraw"))
	look("withdraw", "Withdraw this report?")
	b.Click(t, "main button")
	look("withdrawn", "is withdrawn")

	b.Click(t, `a[href="/admin"]`)
	b.Click(t, button("/admin/accounts/owner/delete"))
	look("remove", "1 private report", "2 shared reports")
	b.Click(t, "main button")
	look("removed", "The account owner was removed")
}
