package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/api/endpoints"
)

// allowOrigins allows cross-origin function calls from the configured sites. The rest of the API is only
// for the node's own pages. All other requests go to guarded, which rejects cross-origin ones.
func allowOrigins(sites []string, hosts func() []string, p *paths, guarded, next http.Handler) http.Handler {
	if len(sites) == 0 {
		return guarded
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := r.Header.Get("Origin")
		if !slices.Contains(sites, origin) || !p.mayBeEndpoint(r.URL.Path) || !ownHost(r.Host, hosts) {
			guarded.ServeHTTP(w, r)
			return
		}
		h := w.Header()
		h.Set("Access-Control-Allow-Origin", origin)
		h.Add("Vary", "Origin")
		if r.Method != http.MethodOptions {
			h.Set("Access-Control-Expose-Headers", "Flow-Call, Location, Preference-Applied, Retry-After")
			next.ServeHTTP(w, r)
			return
		}
		h.Set("Access-Control-Allow-Methods", "GET, POST")
		h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Flow-Run-Tag, Idempotency-Key, Last-Event-ID, Mcp-Method, Mcp-Name, Mcp-Protocol-Version, Prefer, Traceparent, Tracestate")
		h.Set("Access-Control-Max-Age", "600")
		w.WriteHeader(http.StatusNoContent)
	})
}

// mayBeEndpoint reports whether a path is outside the API's own paths.
func (p *paths) mayBeEndpoint(path string) bool {
	return p.method[path] == "" && !strings.HasPrefix(path, servicesAt) && !strings.HasPrefix(path, endpoints.WatchPath) && path != "/ui" && !strings.HasPrefix(path, "/ui/")
}

// CheckSite validates an origin that is allowed to call functions.
func CheckSite(site string) error {
	u, err := url.Parse(site)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || site != u.Scheme+"://"+strings.ToLower(u.Host) {
		return fmt.Errorf("--pages %s: expected an origin in lowercase and without a path, such as https://shop.example", site)
	}
	return nil
}
