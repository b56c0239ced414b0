package builtin

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const clientSecret = "hunter2 +/:secret"

// oauthAPI issues the tokens access-token-1, access-token-2 and so on, and accepts only the latest.
type oauthAPI struct {
	url      string
	inForm   bool   // it expects the client's credentials there
	lifetime string // as JSON

	mu      sync.Mutex
	issued  int
	revoked bool
	refused int // token requests
}

func (a *oauthAPI) start(t *testing.T) settings {
	a.url = serveHTTP(t, a.serve)
	return settings{Source: "http", Variables: map[string]string{
		"URL": a.url + "/v1", "TOKEN_URL": a.url + "/token", "CLIENT_ID": "shop", "CLIENT_SECRET": clientSecret + "\n", "SCOPE": "read write", "AUDIENCE": "orders"}}
}

func (a *oauthAPI) revoke() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.revoked = true
}

func (a *oauthAPI) serve(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch token := r.Header.Get("Authorization"); {
	case r.URL.Path == "/token":
		a.issue(w, r)
	case a.revoked || token != fmt.Sprint("Bearer access-token-", a.issued) || r.URL.Path == "/v1/never":
		http.Error(w, "cannot accept "+token, http.StatusUnauthorized)
	case r.URL.Path == "/v1/pages":
		if a.revoked = true; r.URL.RawQuery == "" {
			w.Header().Set("Link", "<?page=2>; rel=next")
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, "[%d]", a.issued)
	default:
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "token %d, %d refused, body %s", a.issued, a.refused, body)
	}
}

func (a *oauthAPI) issue(w http.ResponseWriter, r *http.Request) {
	id, secret, _ := r.BasicAuth()
	if secret, _ = url.QueryUnescape(secret); a.inForm {
		id, secret = r.PostFormValue("client_id"), r.PostFormValue("client_secret")
	}
	switch {
	case id != "shop" || secret != clientSecret:
		a.refused++
		http.Error(w, "invalid_client "+secret+" "+r.Header.Get("Authorization"), http.StatusUnauthorized)
	case r.PostFormValue("grant_type")+r.PostFormValue("scope")+r.PostFormValue("audience") != "client_credentialsread writeorders":
		http.Error(w, "invalid_scope", http.StatusBadRequest)
	default:
		a.issued, a.revoked = a.issued+1, false
		fmt.Fprintf(w, `{"access_token": "access-token-%d", "expires_in": %s}`, a.issued, a.lifetime)
	}
}

func TestARevokedOAuthTokenIsRenewed(t *testing.T) {
	api := &oauthAPI{lifetime: "3600"}
	c := connect(t, api.start(t))
	c.want("request", `{}`, "token 1, 0 refused")
	c.want("request", `{}`, "token 1, 0 refused")
	api.revoke()
	c.want("request", `{"method": "POST", "body": "once", "accept_status": 401}`, "token 2, 0 refused, body once")
	c.want("request", `{"path": "pages", "paginate": "link"}`, `"body":[2,3]`)
	c.want("request", `{"path": "never"}`, "HTTPClientError: the server responded with 401 Unauthorized: cannot accept Bearer ***")
	c.want("request", `{}`, "token 5,")
	c.want("check", `{}`, `{"ok":true,"message":"got an OAuth 2 token, and the server responded with 200 OK"}`)
	c.want("request", `{}`, "token 6,")
	c.want("request", `{"headers": {"authorization": "mine"}}`, "Forbidden")
}

func TestAnExpiredOAuthTokenIsRenewed(t *testing.T) {
	for lifetime, cachedFor := range map[string]time.Duration{"3600": 3570 * time.Second, `"3600"`: 3570 * time.Second, "10.0": 5 * time.Second, "null": maxTokenLifetime - tokenMargin} {
		h, err := newService((&oauthAPI{lifetime: lifetime}).start(t))
		if err != nil {
			t.Fatal(err)
		}
		now := time.Unix(1e9, 0)
		h.tokens.now = func() time.Time { return now }
		for _, step := range []struct {
			after time.Duration
			want  string
		}{{0, "token 1,"}, {cachedFor - 1, "token 1,"}, {1, "token 2,"}} {
			now = now.Add(step.after)
			result, err := h.request(t.Context(), &call{function: "request"})
			if got, _ := json.Marshal(result); !strings.Contains(string(got), step.want) {
				t.Errorf("lifetime %s, after %v more: got %s, %v, want %s", lifetime, step.after, got, err, step.want)
			}
		}
	}
}

func TestOAuthCredentialsGoWhereTheServerExpectsThem(t *testing.T) {
	api := &oauthAPI{inForm: true, lifetime: "3600"}
	c := connect(t, api.start(t))
	c.want("request", `{}`, "token 1, 1 refused")
	api.revoke()
	c.want("request", `{}`, "token 2, 1 refused")
}

func TestOAuthErrorsNameTheCauseAndNoSecret(t *testing.T) {
	var followed atomic.Int32
	other := serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/busy":
			w.Header().Set("Retry-After", "3")
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/moved":
			http.Redirect(w, r, "/followed", http.StatusTemporaryRedirect)
		case "/followed":
			followed.Add(1)
		default:
			fmt.Fprint(w, `{"id_token": "hunter2"}`)
		}
	})
	const prefix = "OAuthError: cannot get an OAuth 2 token: "
	for _, c := range []struct{ variable, value, want string }{
		{"CLIENT_SECRET", "hunter2 is wrong", prefix + "the server responded with 401 Unauthorized: invalid_client *** ***;"},
		{"SCOPE", "admin", prefix + "the server responded with 400 Bad Request: invalid_scope"},
		{"TOKEN_URL", other + "/busy", "retry 3000 " + prefix},
		{"TOKEN_URL", other + "/moved", prefix + "the server responded with 307"},
		{"TOKEN_URL", other + "/page", prefix + "the response is not a JSON object with a valid access_token; check TOKEN_URL"},
	} {
		s := (&oauthAPI{lifetime: "1"}).start(t)
		s.Variables[c.variable] = c.value
		connect(t, s).want("request", `{}`, c.want)
	}
	if followed.Load() > 0 {
		t.Error("the credentials followed a redirect")
	}
}
