package gitrepo

import (
	"net/http"
	"net/url"
	"strings"
	"sync"

	gitclient "github.com/go-git/go-git/v5/plumbing/transport/client"
	githttp "github.com/go-git/go-git/v5/plumbing/transport/http"
)

// redirectKey is the context key for the function that approves a fetch's redirects.
type redirectKey struct{}

// watchRedirects makes go-git check each redirect. All fetches share one client, which calls this
// hook after its own. That one limits redirects and strips credentials
// (plumbing/transport/http/common.go, wrapCheckRedirect).
var watchRedirects = sync.OnceFunc(func() {
	gitclient.InstallProtocol("https", githttp.NewClient(&http.Client{Transport: http.DefaultTransport, CheckRedirect: checkRedirect}))
})

func checkRedirect(r *http.Request, _ []*http.Request) error {
	admit, _ := r.Context().Value(redirectKey{}).(func(Address) error)
	if admit == nil {
		return nil
	}
	return admit(remote(&url.URL{Scheme: "https", Host: r.URL.Host, Path: strings.TrimSuffix(r.URL.Path, "/info/refs")}))
}
