package hub

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/quorumwatch/quorumwatch/cmd/internal/hub/store"
)

// OIDC signs people in through an identity provider with OpenID Connect.
type OIDC struct {
	client   oauth2.Config
	verifier *oidc.IDTokenVerifier
}

// NewOIDC reads the configuration of the provider from its issuer URL. The URL of the hub with /oidc/callback must be registered there.
func NewOIDC(ctx context.Context, issuer, clientID, secret, hubURL string) (*OIDC, error) {
	provider, err := oidc.NewProvider(ctx, issuer)
	if err != nil {
		return nil, fmt.Errorf("OpenID Connect: %w", err)
	}
	return &OIDC{
		client: oauth2.Config{
			ClientID: clientID, ClientSecret: secret, Endpoint: provider.Endpoint(), RedirectURL: hubURL + "/oidc/callback",
			Scopes: []string{oidc.ScopeOpenID, "email", "profile"},
		},
		verifier: provider.Verifier(&oidc.Config{ClientID: clientID}),
	}, nil
}

// flow is the cookie of a sign-in that has begun: a state, which is also the nonce, the PKCE verifier and the report to show afterwards.
const (
	flow         = "oidc"
	flowLifetime = 10 * time.Minute
)

func (h *hub) oidcStart(w http.ResponseWriter, r *http.Request, _ store.Token) error {
	if h.OIDC == nil {
		return store.ErrNotFound
	}
	state, verifier := rand.Text(), oauth2.GenerateVerifier()
	h.setCookie(w, flow, state+"."+verifier+"."+store.ParseID(r.FormValue("report")).String(), flowLifetime)
	return redirect(w, r, h.OIDC.client.AuthCodeURL(state, oidc.Nonce(state), oauth2.S256ChallengeOption(verifier)), nil)
}

func (h *hub) oidcEnd(w http.ResponseWriter, r *http.Request, _ store.Token) error {
	if h.OIDC == nil {
		return store.ErrNotFound
	}
	refused := func(reason string) error {
		return &failure{http.StatusUnauthorized, "signing in failed: " + reason, "try again"}
	}
	var parts []string
	if c, err := r.Cookie(flow); err == nil {
		parts = strings.Split(c.Value, ".")
	}
	if len(parts) != 3 || r.FormValue("state") != parts[0] {
		return refused("it was not started in this browser, or took too long")
	}
	h.setCookie(w, flow, "", -time.Second)
	ctx, stop := context.WithTimeout(r.Context(), 10*time.Second)
	defer stop()
	token, err := h.OIDC.client.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(parts[1]))
	if err != nil {
		return refused("the provider did not accept the code")
	}
	text, _ := token.Extra("id_token").(string)
	id, err := h.OIDC.verifier.Verify(ctx, text)
	if err != nil || id.Nonce != parts[0] {
		return refused("invalid ID token")
	}
	var claims struct {
		Email string `json:"email"`
		Name  string `json:"preferred_username"`
	}
	if err := id.Claims(&claims); err != nil {
		return refused(err.Error())
	}
	account, err := h.Store.SignIn(ctx, id.Issuer+" "+id.Subject, cmp.Or(claims.Name, claims.Email))
	if err != nil {
		return err
	}
	return h.start(w, r, account, parts[2])
}
