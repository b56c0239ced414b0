package scoped

import (
	"encoding/json"

	"github.com/elasticcode/flow/internal/api/live"
)

// This file has the frames of the WebSocket, which docs/internals/live-protocol.md specifies.

// maxFrame leaves room for arguments over their limit, so that they get an error.
const maxFrame = 2 * maxBody

// A request is a frame from a page.
type request struct {
	Op     string          `json:"op"`
	Handle uint32          `json:"handle"`
	ID     uint32          `json:"id"`
	Token  string          `json:"token"`
	Method string          `json:"method"`
	Args   json.RawMessage `json:"args"`
	Value  json.RawMessage `json:"value"`
}

// The operations of requests.
const (
	opToken       = "token"
	opRelease     = "release"
	opView        = "view"
	opStatus      = "status"
	opMetrics     = "metrics"
	opPresence    = "presence"
	opSetPresence = "setPresence"
	opClose       = "close"
)

// A handleFrame responds to a token, or to a refused presence.
type handleFrame struct {
	Handle   uint32   `json:"handle"`
	Scope    string   `json:"scope,omitempty"`
	Lifetime int64    `json:"lifetime,omitempty"` // milliseconds
	Error    *refusal `json:"error,omitempty"`
	Refused  *refusal `json:"refused,omitempty"`
}

// A subscriptionFrame is a frame about a subscription that has no result.
type subscriptionFrame struct {
	ID    uint32 `json:"id"`
	Stale *bool  `json:"stale,omitempty"`
	Visit string `json:"visit,omitempty"`
}

const (
	heartbeatFrame = `{}`
	reconnectFrame = `{"reconnect":true}`
)

// encodeResult returns the rest of a result's frame, which follows the subscription's ID.
func encodeResult(r *live.Result) []byte {
	name, text := "value", r.Value
	if r.Err != nil {
		name, text = "error", toJSON(refusalOf(r.Err))
	} else if r.Call != nil {
		var ok bool
		if text, ok = outcome(r.Call); !ok {
			name = "error"
		}
	}
	if r.Last {
		text += `,"last":true`
	}
	return []byte(`,"` + name + `":` + text + `}`)
}
