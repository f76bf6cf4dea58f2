package hub

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// This file lets the owner of a report choose who else sees it.

func sharingPath(id store.ID) string { return "/reports/" + id.String() + "/sharing" }

// sharing shows who can see a report.
func (h *hub) sharing(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}
	groups, err := h.Store.Groups(r.Context(), by.Owner)
	if err != nil {
		return err
	}
	tokens, err := h.Store.Tokens(r.Context(), by.Owner)
	if err != nil {
		return err
	}
	link, err := h.takeIssued(w, r, by, found.ID)
	if err != nil {
		return err
	}

	data := struct {
		Report store.Report
		Groups []string
		Links  []store.Token
		New    *issued
	}{Report: found, Groups: groups, New: link}
	for _, t := range tokens {
		if t.Scope == store.Link && t.Report == found.ID {
			data.Links = append(data.Links, t)
		}
	}
	return h.show(w, r, http.StatusOK, "sharing", view{By: by, Title: "Who can see this report", Data: data})
}

func (h *hub) setAudience(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}

	// The present audience may be a group that the owner has left, which Share refuses.
	audience := r.PostForm.Get("audience")
	if audience != found.Audience {
		if err := h.Store.Share(r.Context(), by.Owner, found.ID, audience); err != nil {
			return err
		}
	}

	r.SetPathValue(logDetail, "from "+describeAudience(found.Audience, found.Linked)+" to "+describeAudience(audience, found.Linked))
	if audience == store.Private && found.Linked {
		return h.done(w, r, sharingPath(found.ID), `Saved. The links to this report still work: "Stop sharing" revokes them.`)
	}
	return h.done(w, r, sharingPath(found.ID), "Saved.")
}

// addLink makes a link that opens one report without an account.
func (h *hub) addLink(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}

	name := cmp.Or(strings.TrimSpace(r.PostForm.Get("name")), "unnamed")
	return h.issue(w, r, store.Token{Owner: by.Owner, Scope: store.Link, Name: name, Report: found.ID}, sharingPath(found.ID))
}

// unshare makes a report private, and revokes its links.
func (h *hub) unshare(w http.ResponseWriter, r *http.Request, by store.Token) error {
	found, err := h.owned(r, by)
	if err != nil {
		return err
	}
	if err := h.Store.Withdraw(r.Context(), found.ID); err != nil {
		return err
	}

	r.SetPathValue(logDetail, "it was visible to "+describeAudience(found.Audience, found.Linked))
	return h.done(w, r, sharingPath(found.ID), "The report is no longer shared. Only you see it now.")
}
