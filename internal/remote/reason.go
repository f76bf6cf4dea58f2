package remote

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// maxReason is the length of a reason in characters.
const maxReason = 200

// WithReason adds to an error of Client.Call the reason that the service gave in its answer. A service may repeat the
// request there, so the caller names every secret that the request had: its URL, tokens and values of headers.
func WithReason(err error, secrets ...string) error {
	refused, ok := errors.AsType[*statusError](err)
	if !ok {
		return err
	}

	explained := *refused
	explained.reason = Reason(refused.answer, secrets...)
	return &explained
}

// Reason returns the explanation in the body of an answer as one short line without the secrets; "" if it has none.
func Reason(answer []byte, secrets ...string) string {
	text := strings.TrimSpace(string(answer))

	var value any
	isJSON := json.Unmarshal(answer, &value) == nil
	switch {
	case isJSON:
		text = explanation(value)
	case !utf8.ValidString(text) || strings.HasPrefix(text, "<"): // a page of a proxy says no more than the status
		return ""
	}

	text = withoutSecrets(text, secrets)
	return format.Clip(format.Plain(strings.Join(strings.Fields(text), " ")), maxReason)
}

// reasonKeys are the keys under which the supported services explain an error.
var reasonKeys = []string{"error", "description", "errorDescription", "message", "errors", "detail"}

// explanation returns the texts of a JSON value that explain an error.
func explanation(value any) string {
	var values []any
	switch v := value.(type) {
	case string:
		return v
	case []any:
		values = v
	case map[string]any:
		for _, key := range reasonKeys {
			values = append(values, v[key])
		}
	}

	var texts []string
	for _, v := range values {
		if text := explanation(v); text != "" && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, ": ")
}

const (
	hidden = "***"

	// A part of a secret is hidden wherever it occurs if it has at least longPart bytes, and else only as a word.
	longPart = 8
)

// word matches what a service would repeat as a whole.
var word = lazyregexp.New(`[\pL\pN_+%~-]+`)

// withoutSecrets hides the secrets in a text, their parts, and every long word with a digit, which may be a token.
func withoutSecrets(text string, secrets []string) string {
	var parts []string
	for _, s := range secrets {
		parts = append(parts, partsOf(s)...)
	}
	slices.SortFunc(parts, func(a, b string) int { return cmp.Compare(len(b), len(a)) })

	for _, part := range parts {
		if len(part) >= longPart || word.FindString(part) != part {
			text = strings.ReplaceAll(text, part, hidden)
		}
	}

	return word.ReplaceAllStringFunc(text, func(w string) string {
		isPart := slices.ContainsFunc(parts, func(part string) bool { return strings.EqualFold(part, w) })
		if isPart || len(w) >= 20 && strings.ContainsAny(w, "0123456789") {
			return hidden
		}
		return w
	})
}

// partsOf returns the forms in which a secret, or a part of it, may be repeated. The host of a URL is no secret.
func partsOf(secret string) []string {
	values := []string{secret}
	if u, err := url.Parse(secret); err == nil && u.Host != "" {
		password, _ := u.User.Password()
		values = append(strings.Split(u.Path, "/"), u.User.Username(), password)
		if u.User != nil {
			values = append(values, base64.StdEncoding.EncodeToString([]byte(u.User.Username()+":"+password)))
		}
		for _, list := range u.Query() {
			values = append(values, list...)
		}
	}

	var parts []string
	for _, v := range values {
		parts = append(parts, v, url.QueryEscape(v), url.PathEscape(v))
		parts = append(parts, word.FindAllString(v, -1)...)
	}
	return slices.DeleteFunc(parts, func(part string) bool { return len(part) < 3 })
}
