package builtin

import (
	"context"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"slices"
	"strings"
)

const maxRedirects = 10

// httpRequest is a request that can be sent again after a redirect.
type httpRequest struct {
	method string
	url    *url.URL
	header http.Header
	body   string
}

// follow sends a request and follows its redirects. It does not use http.Client, which turns every
// write into a GET after a 301 or 302.
func (h *service) follow(ctx context.Context, r *httpRequest) (*http.Response, error) {
	jar, err := cookiejar.New(nil) // one for each attempt, so that callers share no session
	if err != nil {
		return nil, err
	}
	for range maxRedirects + 1 {
		response, err := h.sendAuthorized(ctx, r, jar.Cookies(r.url))
		if err != nil || !isRedirect(response) {
			return response, err
		}
		_ = response.Body.Close()
		jar.SetCookies(r.url, response.Cookies())
		location := response.Header.Get("Location")
		if r.url, err = r.url.Parse(location); err != nil {
			return nil, fmt.Errorf("the server redirected the request to the invalid address %q", location)
		}
		preserveEscapes(r.url)
		if !h.base.contains(r.url) {
			return nil, forbiddenf("the server redirected the request to an address outside the connection's URL, on the host %s", r.url.Host)
		}
		if becomesGet(r.method, response.StatusCode) {
			r.method, r.body = http.MethodGet, ""
			for _, name := range []string{"Content-Type", "Content-Encoding", "Content-Language", "Content-Location"} {
				r.header.Del(name)
			}
		}
	}
	return nil, &failure{kind: "HTTPClientError", message: fmt.Sprintf("the server redirected the request more than %d times", maxRedirects)}
}

func isRedirect(response *http.Response) bool {
	return slices.Contains([]int{301, 302, 303, 307, 308}, response.StatusCode) && response.Header.Get("Location") != ""
}

// becomesGet reports whether a redirect points to the result of a request that the server has handled.
// Many servers use 302 instead of 303 for the result of a POST (RFC 9110, section 15.4.3).
func becomesGet(method string, status int) bool {
	return status == http.StatusSeeOther && method != http.MethodHead || status == http.StatusFound && method == http.MethodPost
}

// send sends one request, with the cookies that earlier redirects have set.
func (h *service) send(ctx context.Context, r *httpRequest, cookies []*http.Cookie) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, r.method, r.url.String(), strings.NewReader(r.body))
	if err != nil {
		return nil, invalidf("the path is not valid in a URL")
	}
	request.Header = r.header.Clone()
	if len(cookies) > 0 {
		request.Header.Set("Cookie", mergeCookies(r.header.Get("Cookie"), cookies))
	}
	if slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, r.method) {
		return h.reads.RoundTrip(request)
	}
	// If a reused connection breaks, net/http resends any request that has an Idempotency-Key, although
	// the server may have handled it. With HTTP/2, it also uses GetBody to resend after some resets.
	request.GetBody = nil
	return h.writes.RoundTrip(request)
}

// mergeCookies adds cookies to a Cookie header. They replace those with the same name.
func mergeCookies(header string, cookies []*http.Cookie) string {
	var pairs []string
	for pair := range strings.SplitSeq(header, ";") {
		pair = strings.TrimSpace(pair)
		if pair != "" && !slices.ContainsFunc(cookies, func(c *http.Cookie) bool { return strings.HasPrefix(pair, c.Name+"=") }) {
			pairs = append(pairs, pair)
		}
	}
	for _, c := range cookies {
		pairs = append(pairs, c.String())
	}
	return strings.Join(pairs, "; ")
}
