// Package endpoints serves a processor's functions as plain HTTP endpoints: POST /orders/price with a
// JSON body responds with the function's return value. Each request passes through the API, so the
// same permissions and limits apply. The endpoint's own path is also an MCP server.
package endpoints

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"strings"
	"sync"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/endpoints"
	"github.com/elasticcode/flow/messages"
)

// Service finds endpoints in the model.
type Service struct {
	reads  *backend.Reader
	guard  *guard.Guard
	blobs  *blobs.Service
	api    http.Handler // serves the API methods
	direct Direct

	mu      sync.Mutex
	changed <-chan struct{} // closed when the cache is stale
	known   map[string]*endpoint
}

// Direct serves Tasks/Run or Actors/Read without encoding the messages. Its permissions, limits and errors are
// those of the API handler.
type Direct func(ctx context.Context, procedure string, request connect.AnyRequest) (connect.AnyResponse, error)

// New creates a Service that forwards requests to the API.
func New(reads *backend.Reader, guard *guard.Guard, blobs *blobs.Service, api http.Handler, direct Direct) *Service {
	return &Service{reads: reads, guard: guard, blobs: blobs, api: api, direct: direct}
}

// endpoint is a processor at a path.
type endpoint struct {
	path      string
	place     int // rank by the time the path was assigned
	processor *messages.Object
	functions []function // by name
}

// function is a function that has a socket.
type function struct {
	name, socket, doc string
	socketName        string
	inputSchema       string
	edition           uint32
	kind              messages.FunctionKind
	parameters        []*messages.Object
	files             *uploader // set in the copy that serves a request
}

// Serve handles a request for an endpoint. It returns false if no endpoint matches the path.
func (s *Service) Serve(w http.ResponseWriter, r *http.Request) bool {
	all, err := s.all(r.Context())
	if err != nil && !isReserved(r.URL.Path) {
		refuse(w, http.StatusServiceUnavailable, "unavailable", "cannot look up the endpoint: "+err.Error())
		return true
	}
	if err != nil || len(all) == 0 {
		return false
	}
	e, rest := route(all, r.Method, r.URL.Path)
	return e != nil && s.serve(w, r, e, rest)
}

// Takes reports whether an endpoint has a function or a document for a request.
func (s *Service) Takes(r *http.Request) bool {
	all, _ := s.all(r.Context()) // on error there are none
	e, rest := route(all, r.Method, r.URL.Path)
	return e != nil && e.takes(r.Method, rest)
}

// Covers reports whether a request's path is at or below an endpoint.
func (s *Service) Covers(r *http.Request) bool {
	all, _ := s.all(r.Context()) // on error there are none
	e, _ := route(all, r.Method, r.URL.Path)
	return e != nil
}

// serve dispatches on the rest of the path: nothing, or a function, optionally followed by a call ID
// and an event.
func (s *Service) serve(w http.ResponseWriter, r *http.Request, e *endpoint, rest []string) bool {
	if rest[0] == "" && isMCP(r) {
		s.serveMCP(w, r, e)
		return true
	}
	if isDocument(rest[0]) {
		if !allows(w, r, http.MethodGet) {
			return true
		}
		if s.mayRead(w, r, e) {
			writeJSON(w, http.StatusOK, e.document())
		}
		return true
	}
	at := e.index(rest[0])
	switch {
	case len(rest) > 3:
		return false
	case at < 0 && len(rest) == 1 && r.Method == http.MethodGet && r.URL.Query().Has(messages.ActorIDArgument) && e.hasClass(rest[0]):
		s.watch(w, r, e.processor.Name+"."+rest[0], r.URL.Query().Get(messages.ActorIDArgument))
	case at < 0:
		if s.mayRead(w, r, e) {
			refuse(w, http.StatusNotFound, "not_found", e.path+" has no function "+rest[0]+"; available functions: "+cmp.Or(e.names(), "none")+". To serve a function, add a socket for it: flowcli add socket")
		}
	case len(rest) == 3:
		if allows(w, r, http.MethodPost) {
			s.answerEvent(w, r, e.location(e.functions[at]), rest[1], rest[2])
		}
	case len(rest) == 2:
		if allows(w, r, http.MethodGet) {
			s.result(w, r, e.functions[at], rest[1])
		}
	case allows(w, r, http.MethodPost):
		s.run(w, r, e, e.functions[at])
	}
	return true
}

func (e *endpoint) names() string {
	var all []string
	for _, f := range e.functions {
		all = append(all, f.name)
	}
	return strings.Join(all, ", ")
}

// mayRead reports whether the client may see the processor. A closed network hides its functions from
// unauthorized clients.
func (s *Service) mayRead(w http.ResponseWriter, r *http.Request, e *endpoint) bool {
	seen := s.ask(r, "Objects/Get", &messages.GetRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: e.processor.Id})
	if seen.status != http.StatusOK {
		seen.pass(w)
	}
	return seen.status == http.StatusOK
}

// allows rejects all methods except one. GET never runs a function, because any web page can make a
// browser send one.
func allows(w http.ResponseWriter, r *http.Request, method string) bool {
	if r.Method == method || r.Method == http.MethodHead && method == http.MethodGet {
		return true
	}
	w.Header().Set("Allow", method)
	refuse(w, http.StatusMethodNotAllowed, "invalid_argument", "method "+r.Method+" is not allowed; use "+method)
	return false
}

// all returns the endpoints by path, from the local model replica.
func (s *Service) all(ctx context.Context) (map[string]*endpoint, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed != nil && !wake.Closed(s.changed) {
		return s.known, nil
	}
	changed := s.reads.Changed() // before the read that it guards
	found := map[string]*endpoint{}
	err := s.reads.View(ctx, func(view kv.View, _ uint64) error {
		for place, o := range endpoints.Endpoints(view) {
			if path := endpoints.EndpointPath(o); !isReserved(path) && found[path] == nil {
				found[path] = read(view, path, o)
				found[path].place = place
			}
		}
		return nil
	})
	if err == nil {
		s.changed, s.known = changed, found
	}
	return found, err
}

// each returns all objects of a kind, by name.
func each(view kv.View, kind messages.Kind, filter model.Filter) iter.Seq[*messages.Object] {
	return func(yield func(*messages.Object) bool) {
		for after := ""; ; {
			page, _ := model.List(view, kind, filter, after, messages.MaxPageRows)
			for _, o := range page {
				if after = o.Id; !yield(o) {
					return
				}
			}
			if len(page) < messages.MaxPageRows {
				return
			}
		}
	}
}

func read(view kv.View, path string, processor *messages.Object) *endpoint {
	e := &endpoint{path: path, processor: processor}
	seen := map[string]bool{}
	// User-created sockets have their own plugs and limits, so they take precedence over those that
	// flowcli adds with a path.
	var own, added []*messages.Object
	for o := range each(view, messages.Kind_KIND_SOCKET, model.Filter{Processor: processor.Id}) {
		if o.Name == processor.Name+".http."+o.GetSocket().GetFunction() {
			added = append(added, o)
		} else {
			own = append(own, o)
		}
	}
	for _, o := range append(own, added...) {
		name := o.GetSocket().GetFunction()
		if seen[name] {
			continue // the first by name
		}
		seen[name] = true
		f := function{name: name, socket: o.Id, socketName: o.Name, kind: o.GetSocket().GetKind()}
		if task, ok := model.TaskOf(view, o); ok {
			f.doc, f.inputSchema = task.GetTask().GetDoc(), task.GetTask().GetInputSchema()
			f.edition = task.GetTask().GetEdition()
			for _, p := range model.TaskArguments(view, task.Id) {
				if !model.GivenByWorker(p) {
					f.parameters = append(f.parameters, p)
				}
			}
		}
		e.functions = append(e.functions, f)
	}
	return e
}
