package hub

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"path"
	"strings"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
	"github.com/quorumwatch/quorumwatch/internal/format"
)

// This file deletes and withdraws reports, and removes accounts. A GET of each address asks, and its POST acts.

// question is the page that asks before something is removed.
type question struct {
	Lines  []string // They name what will go.
	Button string
	Back   string // Cancel leads to this page.
	Action string
}

const final = "You cannot undo this."

// ask shows a question whose button posts to the address of the request.
func (h *hub) ask(w http.ResponseWriter, r *http.Request, by store.Token, title string, q question) error {
	q.Action = r.URL.EscapedPath()
	return h.show(w, r, http.StatusOK, "question", view{By: by, Title: title, Data: q})
}

// describeReport returns the lines that identify a report, with its content only if the viewer may read that.
func describeReport(found store.Report, readable bool) []string {
	name := "Report " + found.ID.String()
	if readable {
		name += " of " + found.Cluster + ": " + cmp.Or(found.Title, "no open incident")
	}

	return []string{
		name,
		fmt.Sprintf("Owner: %s. Uploaded: %s UTC. Visible to: %s.", found.Owner, day(found.Uploaded()), describeAudience(found.Audience, found.Linked)),
	}
}

func (h *hub) askDeleteReport(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}

	return h.ask(w, r, by, "Delete this report?", question{
		Lines:  append(describeReport(found, true), "The hub deletes the report and all links to it. "+final),
		Button: "Delete the report",
		Back:   "/reports/" + found.ID.String() + "/sharing",
	})
}

func (h *hub) deleteReport(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}
	if err := h.Store.Delete(r.Context(), by.Owner, found.ID); err != nil {
		return err
	}
	return h.done(w, r, "/", fmt.Sprintf("Report %s of %s is deleted.", found.ID, found.Cluster))
}

// listShared lists the reports that an administrator can withdraw.
func (h *hub) listShared(w http.ResponseWriter, r *http.Request, by store.Token) error {
	q := strings.TrimSpace(r.FormValue("q"))
	id, err := h.reportAt(r, q)
	if err != nil {
		return err
	}

	filter := store.SharedFilter{Name: q, ID: id, Before: store.ParseID(r.FormValue("before"))}
	found, err := h.Store.SharedReports(r.Context(), by.Owner, filter, maxList)
	if err != nil {
		return err
	}

	data := struct {
		Q       string
		Reports []store.SharedReport
		Older   string // address of the next page
	}{Q: q, Reports: found}
	if len(found) == maxList {
		data.Older = olderThan(r, found[maxList-1].ID)
	}
	return h.show(w, r, http.StatusOK, "shared", view{By: by, Title: "Shared reports", Data: data})
}

// reportAt returns the report that an ID, the address of a page or that of a link leads to. It is 0 if there is none.
func (h *hub) reportAt(r *http.Request, address string) (store.ID, error) {
	address, _, _ = strings.Cut(address, "#")
	if !strings.Contains(address, "/s/") {
		return store.ParseID(path.Base(address)), nil
	}

	link, err := h.Store.Token(r.Context(), path.Base(address))
	if errors.Is(err, store.ErrNotFound) {
		return 0, nil
	}
	return link.Report, err
}

func (h *hub) askWithdraw(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.Store.SharedReport(r.Context(), by.Owner, store.ParseID(r.PathValue("id")))
	if err != nil {
		return err
	}

	effect := fmt.Sprintf("The hub makes the report private and revokes all links to it. %s keeps it, and can share it again.", found.Owner)
	button := "Withdraw the report"
	if found.Owner == store.Removed {
		effect, button = "The account of its owner was removed, so the hub deletes the report. "+final, "Delete the report"
	}

	return h.ask(w, r, by, "Withdraw this report?", question{
		Lines:  append(describeReport(found.Report, found.Readable), effect),
		Button: button,
		Back:   "/admin/reports",
	})
}

func (h *hub) withdraw(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.Store.SharedReport(r.Context(), by.Owner, store.ParseID(r.PathValue("id")))
	if err != nil {
		return err
	}
	if err := h.Store.Withdraw(r.Context(), found.ID); err != nil {
		return err
	}

	notice := fmt.Sprintf("Report %s is withdrawn. Only %s sees it now.", found.ID, found.Owner)
	if found.Owner == store.Removed {
		notice = fmt.Sprintf("Report %s is deleted.", found.ID)
	}
	return h.done(w, r, "/admin/reports", notice)
}

// removable returns the account of a request with its holdings, unless it is the administrator's own.
func (h *hub) removable(r *http.Request, by store.Token) (name string, has store.Holdings, err error) {
	name = r.PathValue("name")
	if name == by.Owner {
		return name, has, &failure{http.StatusUnprocessableEntity, "this is your own account", "another administrator can remove it"}
	}

	has, err = h.Store.Holdings(r.Context(), name)
	return name, has, err
}

// describeLoss names what goes with an account.
func describeLoss(has store.Holdings) string {
	return fmt.Sprintf("%s, %s and %s", format.Count(has.Private, "private report"), format.Count(has.Keys, "key"), format.Count(has.Links, "link"))
}

// describeRest names what outlasts an account.
func describeRest(has store.Holdings) string {
	if has.Shared == 0 {
		return "None of its reports remains."
	}
	return fmt.Sprintf("The hub keeps its %s, with the owner %s. An administrator can withdraw %s.",
		format.Count(has.Shared, "shared report"), store.Removed, format.Plural(has.Shared, "it", "them"))
}

func (h *hub) askRemoveAccount(w http.ResponseWriter, r *http.Request, by store.Token) error {
	name, has, err := h.removable(r, by)
	if err != nil {
		return err
	}

	return h.ask(w, r, by, "Remove the account "+name+"?", question{
		Lines:  []string{"The hub deletes the account and its data: " + describeLoss(has) + ". " + final, describeRest(has)},
		Button: "Remove the account",
		Back:   "/admin",
	})
}

func (h *hub) removeAccount(w http.ResponseWriter, r *http.Request, by store.Token) error {
	name, has, err := h.removable(r, by)
	if err != nil {
		return err
	}
	if err := h.Store.RemoveAccount(r.Context(), name); err != nil {
		return err
	}
	return h.done(w, r, "/admin", fmt.Sprintf("The account %s was removed, with its data: %s. %s", name, describeLoss(has), describeRest(has)))
}
