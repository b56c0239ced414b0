package build

import (
	"context"

	"github.com/elasticcode/flow/internal/code/diskcache"
	"github.com/elasticcode/flow/internal/worker/container"
	"github.com/elasticcode/flow/messages"
)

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

	Node        string                       // the node's name, for the labels of containers
	ProcessorOf func(context.Context) string // returns the ID of the processor that is being prepared; can be nil

	interpreters *interpreters
	pins         *pins
}

// NewHost returns a Host that builds in a cache. inherit and separate can be nil.
func NewHost(cache *diskcache.Cache, inherit func(name string) bool, separate Separate) *Host {
	return &Host{Cache: cache, Inherit: inherit, Separate: separate,
		Installs: make(chan struct{}, MaxInstalls), Parsed: new(diskcache.Memo[[]byte]), interpreters: newInterpreters(), pins: new(pins)}
}

// ContainerSpec returns the description of a named container, with the labels of this node.
func (h *Host) ContainerSpec(ctx context.Context, c *messages.Container, name string) container.Spec {
	spec := container.Spec{Container: *c, Name: name, Node: h.Node}
	if h.ProcessorOf != nil {
		spec.Processor = h.ProcessorOf(ctx)
	}
	return spec
}

// MaxInstalls is how many environments get packages at once: that takes minutes
// of processor and network. What is quickly made does not wait for them.
const MaxInstalls = 2
