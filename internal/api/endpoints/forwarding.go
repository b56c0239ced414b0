package endpoints

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// recorded buffers an API response so that it can be translated.
type recorded struct {
	header http.Header
	status int
	body   []byte
}

func (r *recorded) Header() http.Header    { return r.header }
func (r *recorded) WriteHeader(status int) { r.status = status }
func (r *recorded) Write(b []byte) (int, error) {
	r.body = append(r.body, b...)
	return len(b), nil
}

// pass forwards an error response without the base64 details that are meant for Connect clients.
func (r *recorded) pass(w http.ResponseWriter) {
	for _, name := range []string{"Content-Type", "Retry-After", "Www-Authenticate"} {
		if value := r.header.Get(name); value != "" {
			w.Header().Set(name, value)
		}
	}
	var refusal struct{ Code, Message string }
	if json.Unmarshal(r.body, &refusal) == nil && refusal.Code != "" {
		refuse(w, r.status, refusal.Code, refusal.Message)
		return
	}
	w.WriteHeader(r.status)
	_, _ = w.Write(r.body) // the client has disconnected
}

// ask sends an API request on behalf of the sender of r.
func (s *Service) ask(r *http.Request, method string, m proto.Message) *recorded {
	answer := &recorded{header: http.Header{}, status: http.StatusOK}
	body, err := protojson.Marshal(m)
	if err != nil {
		refuse(answer, http.StatusBadRequest, "invalid_argument", err.Error())
		return answer
	}
	s.api.ServeHTTP(answer, within(r, method, "application/json", body))
	return answer
}

// askCall is like ask for a method that runs a call, and encodes nothing. If the request fails, it writes the
// error to w and returns nil.
func (s *Service) askCall(w http.ResponseWriter, r *http.Request, procedure string, m *messages.RunRequest) *messages.CallInfo {
	request := connect.NewRequest(m)
	maps.Copy(request.Header(), r.Header)
	response, err := s.direct(r.Context(), procedure, request)
	if err != nil {
		answer := &recorded{header: http.Header{}}
		_ = errorWriter.Write(answer, within(r, "", "application/json", nil), err) // it writes to memory
		answer.pass(w)
		return nil
	}
	return response.Any().(*messages.CallInfo)
}

// errorWriter writes an error as the API's handlers do.
var errorWriter = connect.NewErrorWriter()

// within builds an API request on behalf of the sender of r.
func within(r *http.Request, method, form string, body []byte) *http.Request {
	inner := r.Clone(r.Context())
	inner.Method, inner.URL.Path, inner.URL.RawQuery, inner.Pattern = http.MethodPost, "/flow.v1."+method, "", ""
	for _, name := range []string{"Accept-Encoding", "Content-Encoding", "Connect-Timeout-Ms"} {
		inner.Header.Del(name)
	}
	inner.Header.Set("Content-Type", form)
	inner.Body, inner.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return inner
}

func refuse(w http.ResponseWriter, status int, code, message string) {
	writeJSON(w, status, map[string]string{"code": code, "message": message})
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client has disconnected
}
