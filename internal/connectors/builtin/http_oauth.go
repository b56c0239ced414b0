package builtin

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
)

const (
	maxTokenResponse = 1 << 20          // bytes
	tokenMargin      = 30 * time.Second // how long before its expiry a token is renewed
	maxTokenLifetime = 24 * time.Hour   // also applies if the server states no lifetime
)

// tokenSource gets access tokens with the client credentials grant of OAuth 2 (RFC 6749, section 4.4).
// A worker runs one call at a time, so it needs no lock.
type tokenSource struct {
	url        baseURL
	id, secret string
	form       url.Values
	transport  *http.Transport
	mask       *strings.Replacer
	now        func() time.Time

	inForm  bool // the server accepts the credentials in the form, and not in a header
	token   string
	renewAt time.Time
}

// newTokenSource returns nil if the connection does not use OAuth 2.
func newTokenSource(s settings) (*tokenSource, error) {
	v := s.Variables
	if v["TOKEN_URL"]+v["CLIENT_SECRET"] == "" {
		return nil, nil
	}
	if err := s.require("TOKEN_URL", "CLIENT_ID", "CLIENT_SECRET"); err != nil {
		return nil, err
	}
	address, user, err := parseBase(v["TOKEN_URL"])
	if err != nil || user != nil {
		return nil, errors.New("the variable TOKEN_URL must be an http or https address without a user name")
	}
	t := &tokenSource{url: address, id: strings.TrimSpace(v["CLIENT_ID"]), secret: strings.TrimSpace(v["CLIENT_SECRET"]),
		form: url.Values{"grant_type": {"client_credentials"}}, transport: s.transport(), now: time.Now}
	t.transport.DisableKeepAlives = true
	for _, name := range []string{"SCOPE", "AUDIENCE"} {
		if value := strings.TrimSpace(v[name]); value != "" {
			t.form.Set(strings.ToLower(name), value)
		}
	}
	t.mask = maskOf(address, http.Header{"Authorization": {t.basic()}}, t.secret, url.QueryEscape(t.secret))
	return t, nil
}

func (t *tokenSource) basic() string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(t.id)+":"+url.QueryEscape(t.secret)))
}

// get returns a token, and reports whether it came from the cache.
func (t *tokenSource) get(ctx context.Context) (token string, cached bool, err error) {
	if t.now().Before(t.renewAt) {
		return t.token, true, nil
	}
	refused, err := t.fetch(ctx, t.inForm)
	if refused { // servers differ in where they expect the credentials
		switch _, other := t.fetch(ctx, !t.inForm); {
		case other == nil:
			t.inForm, err = !t.inForm, nil
		case other.Error() != err.Error():
			err = withPrefix(err.Error()+"; with the other way to send the credentials", other)
		}
	}
	return t.token, false, withPrefix("cannot get an OAuth 2 token", masked(err, t.hide))
}

// discard makes the next call of get fetch a token.
func (t *tokenSource) discard() { t.renewAt = time.Time{} }

// hide masks the credentials and the latest token in a text.
func (t *tokenSource) hide(text string) string {
	return t.mask.Replace(maskOf(baseURL{new(url.URL)}, nil, t.token).Replace(text))
}

// fetch requests a token, and stores it. refused reports whether the server may have rejected the
// client's authentication. It follows no redirect, which could lead the credentials elsewhere.
func (t *tokenSource) fetch(ctx context.Context, inForm bool) (refused bool, err error) {
	form, header := maps.Clone(t.form), http.Header{"Content-Type": {formType}, "Accept": {"application/json"}}
	if inForm {
		form["client_id"], form["client_secret"] = []string{t.id}, []string{t.secret}
	} else {
		header.Set("Authorization", t.basic())
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, t.url.String(), strings.NewReader(form.Encode()))
	if err != nil {
		return false, err
	}
	request.Header = header
	sent := t.now()
	response, err := t.transport.RoundTrip(request)
	if err != nil {
		return false, err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxTokenResponse))
	if err != nil {
		return false, err
	}
	if response.StatusCode >= http.StatusMultipleChoices {
		f := statusFailure(response, t.hide(string(body)))
		f.kind = "OAuthError"
		return slices.Contains([]int{http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden}, response.StatusCode), f
	}
	return false, t.store(body, sent)
}

// store reads a token response. Its errors do not quote the response, which can contain a token.
func (t *tokenSource) store(body []byte, sent time.Time) error {
	var granted struct {
		Token     string          `json:"access_token"`
		ExpiresIn json.RawMessage `json:"expires_in"` // some servers send a string
	}
	if json.Unmarshal(body, &granted) != nil || granted.Token == "" || !httpguts.ValidHeaderFieldValue(granted.Token) {
		return &failure{kind: "OAuthError", message: "the response is not a JSON object with a valid access_token; check TOKEN_URL"}
	}
	seconds, _ := plainText(granted.ExpiresIn)
	lifetime, _ := time.ParseDuration(seconds + "s") // 0 if it is missing or invalid
	lifetime = min(cmp.Or(lifetime, maxTokenLifetime), maxTokenLifetime)
	t.token, t.renewAt = granted.Token, sent.Add(lifetime-min(tokenMargin, lifetime/2))
	return nil
}

// sendAuthorized is send with an OAuth 2 token, if the connection uses one. If the server rejects a
// cached token, it repeats the request with a new one.
func (h *service) sendAuthorized(ctx context.Context, r *httpRequest, cookies []*http.Cookie) (*http.Response, error) {
	if h.tokens == nil {
		return h.send(ctx, r, cookies)
	}
	for {
		token, cached, err := h.tokens.get(ctx)
		if err != nil {
			return nil, err
		}
		r.header.Set("Authorization", "Bearer "+token)
		response, err := h.send(ctx, r, cookies)
		if err != nil || response.StatusCode != http.StatusUnauthorized {
			return response, err
		}
		if h.tokens.discard(); !cached {
			return response, nil
		}
		_ = response.Body.Close()
	}
}
