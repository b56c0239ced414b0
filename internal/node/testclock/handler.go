package testclock

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"
)

// A test node serves its Clock at these paths.
const (
	Path       = "/flow.test.Clock/Advance"
	StopPath   = "/flow.test.Clock/Stop"
	ResumePath = "/flow.test.Clock/Resume"
)

// The limits of a request, in milliseconds.
const (
	defaultTimeout = 60_000
	maxDuration    = 10 * 366 * 24 * 3600_000
)

// ServeHTTP serves Advance, Stop and Resume in the style of the JSON API.
func (c *Clock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	respond := func(status int, body map[string]any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body) // the client may have left
	}
	var request struct{ Duration, Timeout uint64 }
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<10))
	decoder.DisallowUnknownFields()
	// A web page of another site cannot send this content type.
	isJSON := r.Method == http.MethodPost && strings.HasPrefix(r.Header.Get("Content-Type"), "application/json")
	if !isJSON || decoder.Decode(&request) != nil || max(request.Duration, request.Timeout) > maxDuration {
		respond(http.StatusBadRequest, map[string]any{"code": "invalid_argument", "message": `post JSON with a "duration" in whole milliseconds, from 0 to 10 years`})
		return
	}
	if r.URL.Path == StopPath || r.URL.Path == ResumePath {
		c.node.SetStopped(r.URL.Path == StopPath)
		respond(http.StatusOK, map[string]any{"now": c.node.Now().UnixMicro()})
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), time.Duration(cmp.Or(request.Timeout, defaultTimeout))*time.Millisecond)
	defer cancel()
	if err := c.Advance(ctx, time.Duration(request.Duration)*time.Millisecond); err != nil {
		respond(http.StatusBadRequest, map[string]any{"code": "failed_precondition", "message": err.Error()})
		return
	}
	respond(http.StatusOK, map[string]any{"now": c.node.Now().UnixMicro()})
}
