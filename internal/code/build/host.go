package build

import "github.com/elasticcode/flow/internal/code/diskcache"

// Host is what a node provides to the builds of every language. code.Source copies it to set a
// processor's Secrets and Deployment. All copies share the caches and the limit on installers.
type Host struct {
	*diskcache.Cache // nil if code is only parsed

	Inherit  func(name string) bool  // selects the node's variables that builds get; see Environ
	Separate Separate                // nil if builds are not isolated
	Installs chan struct{}           // has one element for each running installer
	Parsed   *diskcache.Memo[[]byte] // the output of parsers

	Secrets    Secrets     // of the processor that is being prepared
	Deployment *Deployment // nil unless the network stores the code that is being prepared

	interpreters *interpreters
}

// NewHost returns a Host that builds in a cache. inherit and separate can be nil.
func NewHost(cache *diskcache.Cache, inherit func(name string) bool, separate Separate) *Host {
	return &Host{Cache: cache, Inherit: inherit, Separate: separate,
		Installs: make(chan struct{}, MaxInstalls), Parsed: new(diskcache.Memo[[]byte]), interpreters: newInterpreters()}
}

// MaxInstalls is how many environments get packages at once: that takes minutes
// of processor and network. What is quickly made does not wait for them.
const MaxInstalls = 2
