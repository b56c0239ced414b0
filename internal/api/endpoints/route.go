package endpoints

import (
	"net/http"
	"slices"
	"strings"
)

// route finds the endpoint that a request is for, and the parts of the path behind the endpoint's own. nil: there is none.
//
// Paths may lie below each other: /orders/price can be a function of one processor and the path of another. The request goes
// to the endpoint that has something there, and of two to the one that had its path first. If none has, the nearest says
// what is wrong.
func route(all map[string]*endpoint, method, path string) (found *endpoint, rest []string) {
	taken := false
	path = strings.TrimRight(path, "/")
	for cut := len(path); cut > 0; cut = strings.LastIndexByte(path[:cut], '/') {
		e := all[path[:cut]]
		if e == nil {
			continue
		}
		behind := strings.Split(strings.TrimPrefix(path[cut:], "/"), "/")
		if takes := e.takes(method, behind); found == nil || takes && (!taken || e.place < found.place) {
			found, rest, taken = e, behind, takes
		}
	}
	return found, rest
}

// takes says whether an endpoint has something for a method at what comes behind its path.
func (e *endpoint) takes(method string, rest []string) bool {
	switch {
	case method == http.MethodPost:
		return len(rest) == 1 && e.index(rest[0]) >= 0
	case len(rest) == 1:
		return isDocument(rest[0])
	}
	return len(rest) == 2 && e.index(rest[0]) >= 0 // the result of a call
}

// index finds a function by its name; -1: there is none.
func (e *endpoint) index(name string) int {
	return slices.IndexFunc(e.functions, func(f function) bool { return f.name == name })
}

func isDocument(name string) bool { return name == "" || name == "openapi.json" }
