package api

import (
	"encoding/json"
	"mime"
	"net/http"
	"strings"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// explainPlain answers, in words and as JSON, what is refused before it is a
// request: a path, a method or a content type that nothing here takes, and a body that
// is too large. People who try the API with curl would see an empty answer.
//
// What is seldom needed is in functions of its own: it takes no room on the stack of each
// request that waits, which the collector reads.
func explainPlain(paths *paths, next http.Handler) http.Handler {
	writer := connect.NewErrorWriter(connect.WithCodec(jsonCodec{jsonName}), connect.WithCodec(jsonCodec{jsonUTF8}))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		procedure, ok := strings.CutPrefix(r.URL.Path, servicesAt)
		switch {
		case !ok:
		case r.Method != http.MethodPost:
			paths.refuse(w, r)
			return
		case !understood(r.Header.Get("Content-Type")):
			paths.refuseType(w, r, procedure)
			return
		case r.ContentLength > MaxMessage:
			refuseLarge(writer, w, r, procedure)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (p *paths) refuseType(w http.ResponseWriter, r *http.Request, procedure string) {
	if _, known := p.method[r.URL.Path]; !known {
		p.refuse(w, r)
		return
	}
	refuse(w, http.StatusUnsupportedMediaType, connect.CodeInvalidArgument, messages.Errorf(messages.Invalid, "serve", procedure, "unsupported content type %q", r.Header.Get("Content-Type")).
		WithHint("send JSON with its content type: curl -H 'Content-Type: application/json' -d '{…}'"))
}

func refuseLarge(writer *connect.ErrorWriter, w http.ResponseWriter, r *http.Request, procedure string) {
	large := messages.Errorf(messages.Invalid, "serve", procedure, "the request is too large: %d bytes (limit %d, or %d MiB)", r.ContentLength, MaxMessage, MaxMessage>>20)
	_ = writer.Write(w, r, rpc.ConnectError(r.URL.Path, large.Info())) // the client has gone
}

// understood says whether a handler takes a content type.
func understood(contentType string) bool {
	kind, _, _ := mime.ParseMediaType(contentType) // "" with an error
	return kind == "application/json" || kind == "application/proto" ||
		strings.HasPrefix(kind, "application/grpc") || strings.HasPrefix(kind, "application/connect+")
}

// refuse writes an error in the form that Connect has for JSON.
func refuse(w http.ResponseWriter, status int, code connect.Code, e *messages.Error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"code": code.String(), "message": e.Error()}) // the client has gone
}
