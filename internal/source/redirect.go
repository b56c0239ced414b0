package source

import (
	"net/http"
	"net/url"
	"strings"
	"sync"

	gitclient "github.com/go-git/go-git/v5/plumbing/transport/client"
	githttp "github.com/go-git/go-git/v5/plumbing/transport/http"
)

// redirectKey finds, in the context of a fetch, what says whether it may go on to another address.
type redirectKey struct{}

// watchRedirects has the library ask before it follows one. It has one client for all fetches, and calls this hook after its
// own, which bounds their number and takes the credentials away (plumbing/transport/http/common.go, wrapCheckRedirect).
var watchRedirects = sync.OnceFunc(func() {
	gitclient.InstallProtocol("https", githttp.NewClient(&http.Client{Transport: http.DefaultTransport, CheckRedirect: checkRedirect}))
})

func checkRedirect(r *http.Request, _ []*http.Request) error {
	admit, _ := r.Context().Value(redirectKey{}).(func(address) error)
	if admit == nil {
		return nil
	}
	return admit(remote(&url.URL{Scheme: "https", Host: r.URL.Host, Path: strings.TrimSuffix(r.URL.Path, "/info/refs")}))
}
