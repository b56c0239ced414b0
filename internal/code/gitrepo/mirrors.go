package gitrepo

import (
	"os/exec"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/code/storedrepo"
)

// Mirrors reads the repositories that the rules allow, through copies in a node's cache. It is safe
// for concurrent use once its fields are set.
type Mirrors struct {
	Listed Listed            // nil if the network has no repository rules
	Stored storedrepo.Reader // nil outside a network
	Git    string            // the git program; empty if there is none

	cache      *diskcache.Cache
	rules      rules
	limited    bool                      // the reader may not use the files and keys of the node's user
	deployment *build.Deployment         // nil unless the network stores the code that is being prepared
	obstacles  *diskcache.Memo[[]byte]   // the reasons why commits have no pack
	compared   *diskcache.Memo[[]string] // the changes of checkouts
	upload     string                    // the uploaded commit that replaces the repository; empty if there is none
	replace    bool                      // a checkout with changes is replaced
}

// New returns the mirrors in a cache. allow and deny are the node's own patterns of repositories.
func New(cache *diskcache.Cache, allow, deny []string) *Mirrors {
	watchRedirects()
	program, _ := exec.LookPath("git") // only repositories on this machine need it
	return &Mirrors{Git: program, cache: cache, rules: rules{allow: allow, deny: deny}, obstacles: new(diskcache.Memo[[]byte]),
		compared: new(diskcache.Memo[[]string])}
}

// ForDeployment returns a copy of s whose checkouts can use the pack of a deployment's commit.
func (s *Mirrors) ForDeployment(d *build.Deployment) *Mirrors {
	other := *s
	other.deployment = d
	return &other
}

// ReplacingChanged returns a copy of s that checks out a commit again if its files have changed.
func (s *Mirrors) ReplacingChanged() *Mirrors {
	other := *s
	other.replace = true
	return &other
}
