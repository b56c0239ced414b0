package webhooks

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/messages"
)

// waitLimit is how long a request waits for the function of a webhook that has wait set.
const waitLimit = 25 * time.Second

const unavailable = "the network cannot accept the request now; send it again later"

// respond writes the response for a stored call.
func (s *Service) respond(w http.ResponseWriter, r *http.Request, h *hook, call *messages.SubmitResponse) {
	w.Header().Set("Flow-Call", call.Id)
	if !h.Wait || call.Dropped { // The result of a dropped call is gone, but the sender must stop retrying.
		if !isSlackInteraction(h, r) {
			writeJSON(w, http.StatusAccepted, map[string]any{"call": call.Id, "duplicate": call.Duplicate})
		}
		return
	}
	result, err := s.calls.Result(r.Context(), connect.NewRequest(&messages.ResultRequest{Id: call.Id, Timeout: waitLimit.Milliseconds()}))
	var info *messages.CallInfo
	if err == nil {
		info = result.Msg
	}
	switch info.GetState() {
	case "finished":
		writeResult(w, info.GetResult())
	case "failed", "cancelled", "expired": // The error's message may contain anything, so the sender does not get it.
		writeError(w, http.StatusInternalServerError, info.State, "the webhook's call ended in the state "+info.State)
	default:
		writeError(w, http.StatusGatewayTimeout, "timeout", fmt.Sprintf("the function's result was not available within %v; the call continues", waitLimit))
	}
}

// response is a function's Response, as the Python and Node.js packages encode it.
type response struct {
	Status  int
	Headers map[string]string
	Body    []byte `json:"body_base64"`
}

// droppedHeaders cannot be set by a function. They describe the connection, or would affect the web UI,
// which has the same origin.
var droppedHeaders = []string{
	"Connection", "Content-Length", "Keep-Alive", "Trailer", "Transfer-Encoding", "Upgrade", "Flow-Call",
	"Set-Cookie", "Clear-Site-Data", "Service-Worker-Allowed", "Strict-Transport-Security", "Alt-Svc",
}

// writeResult writes a function's return value, which is JSON.
func writeResult(w http.ResponseWriter, result string) {
	var text string
	var wrapped struct {
		Response *response `json:"$response"`
	}
	switch {
	case result == "" || result == "null":
	case json.Unmarshal([]byte(result), &text) == nil:
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, text) // the client has disconnected
	case json.Unmarshal([]byte(result), &wrapped) != nil || wrapped.Response == nil:
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, result)
	case wrapped.Response.Status < 200 || wrapped.Response.Status > 599:
		writeError(w, http.StatusInternalServerError, "failed", "the function returned an invalid HTTP status")
	default:
		w.Header().Set("Content-Type", "application/octet-stream")
		for name, value := range wrapped.Response.Headers {
			if !slices.Contains(droppedHeaders, http.CanonicalHeaderKey(name)) && !strings.Contains(name, ":") { // net/http reads "Trailer:NAME"
				w.Header().Set(name, value)
			}
		}
		protectOrigin(w.Header())
		w.WriteHeader(wrapped.Response.Status)
		_, _ = w.Write(wrapped.Response.Body)
	}
}

// protectOrigin keeps a browser from running a response's scripts with the web UI's origin.
func protectOrigin(h http.Header) {
	h.Set("Content-Security-Policy", "sandbox")
	h.Set("X-Content-Type-Options", "nosniff")
}

func writeUnavailable(w http.ResponseWriter) {
	w.Header().Set("Retry-After", "1")
	writeError(w, http.StatusServiceUnavailable, "unavailable", unavailable)
}

func writeError(w http.ResponseWriter, status int, code, message string) {
	writeJSON(w, status, map[string]string{"code": code, "message": message})
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client has disconnected
}
