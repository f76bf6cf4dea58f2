package hub

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/rs/zerolog"
	"golang.org/x/oauth2"

	"github.com/quorumwatch/quorumwatch/cmd/quorumwatch/hub/store"
)

// OIDC signs people in through an identity provider with OpenID Connect.
type OIDC struct {
	issuer string
	client oauth2.Config // It lacks the endpoints, which the provider tells.
	known  atomic.Pointer[provider]
}

// provider is the hub's client of an identity provider.
type provider struct {
	client   oauth2.Config
	verifier *oidc.IDTokenVerifier
}

// NewOIDC returns the client of the provider with an issuer URL. The URL of the hub with /oidc/callback must be registered
// there. The provider need not be reachable before somebody signs in.
func NewOIDC(issuer, clientID, secret, hubURL string) (*OIDC, error) {
	if u, err := url.Parse(issuer); err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		return nil, &failure{reason: fmt.Sprintf("invalid issuer %q", issuer), hint: "use the provider's URL, such as https://login.example.org"}
	}

	return &OIDC{issuer: issuer, client: oauth2.Config{
		ClientID: clientID, ClientSecret: secret, RedirectURL: hubURL + "/oidc/callback",
		Scopes: []string{oidc.ScopeOpenID, "email", "profile"},
	}}, nil
}

// providerTimeout limits each request to the provider.
const providerTimeout = 10 * time.Second

// discover reads the configuration of the provider, unless that has succeeded before. It logs the reason of a failure.
func (o *OIDC) discover(ctx context.Context, log zerolog.Logger) (*provider, error) {
	if p := o.known.Load(); p != nil {
		return p, nil
	}

	ctx, stop := context.WithTimeout(ctx, providerTimeout)
	defer stop()

	found, err := oidc.NewProvider(ctx, o.issuer)
	if err != nil {
		log.Warn().Err(err).Str("issuer", o.issuer).Msg("the identity provider is not available; the next sign-in tries again")
		return nil, &failure{http.StatusBadGateway, "the identity provider is not available", "try again later, or sign in with a password"}
	}

	p := &provider{client: o.client, verifier: found.Verifier(&oidc.Config{ClientID: o.client.ClientID})}
	p.client.Endpoint = found.Endpoint()
	o.known.Store(p)

	return p, nil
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
	p, err := h.OIDC.discover(r.Context(), h.Log)
	if err != nil {
		return err
	}
	state, verifier := rand.Text(), oauth2.GenerateVerifier()
	h.setCookie(w, flow, state+"."+verifier+"."+store.ParseID(r.FormValue("report")).String(), flowLifetime)
	return redirect(w, r, p.client.AuthCodeURL(state, oidc.Nonce(state), oauth2.S256ChallengeOption(verifier)), nil)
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
	r.SetPathValue("id", parts[2]) // The page of an error leads to another attempt for the same report.
	p, err := h.OIDC.discover(r.Context(), h.Log)
	if err != nil {
		return err
	}
	ctx, stop := context.WithTimeout(r.Context(), providerTimeout)
	defer stop()
	token, err := p.client.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(parts[1]))
	if err != nil {
		return refused("the provider did not accept the code")
	}
	text, _ := token.Extra("id_token").(string)
	id, err := p.verifier.Verify(ctx, text)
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
