package endpoints

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"unicode/utf8"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// callHeader is the response header with the call ID.
const callHeader = "Flow-Call"

// run calls a function with the body and responds with its result, asynchronously if the client
// prefers.
func (s *Service) run(w http.ResponseWriter, r *http.Request, e *endpoint, f function) {
	tags, err := runTags(r.Header)
	if err != nil {
		refuse(w, http.StatusBadRequest, "invalid_argument", err.Error())
		return
	}
	f.files = &uploader{service: s, request: r, socket: f.socket}
	defer f.files.close()
	arguments, err := f.callArguments(w, r)
	if err == nil {
		err = f.files.commit()
	}
	if errors.As(err, new(*messages.Error)) {
		s.refuseBlob(w, r, err)
		return
	} else if err != nil {
		rejectBody(w, err)
		return
	}
	// A caller who may not run the function learns nothing of its types: the API refuses the request below.
	if wrong := f.check(arguments); wrong != nil && s.guard.Allow(r.Context(), messagesconnect.TasksRunProcedure, &messages.RunRequest{Socket: f.socket}) == nil {
		writeJSON(w, http.StatusBadRequest, map[string]string{"code": "invalid_argument", "argument": wrong.parameter.Name, "message": wrong.Error()})
		return
	}
	m := f.runRequest(arguments)
	if m.Id, m.RunTags = r.Header.Get("Idempotency-Key"), tags; !utf8.ValidString(m.Id) {
		refuse(w, http.StatusBadRequest, "invalid_argument", "the header Idempotency-Key is not valid UTF-8")
		return
	}
	if PrefersRead(r) {
		s.runRead(w, r, m)
		return
	}
	later := prefersAsync(r)
	if !later && !wantsEvents(r) {
		if call := s.askCall(w, r, messagesconnect.TasksRunProcedure, m); call != nil {
			s.writeOutcome(w, r, call)
		}
		return
	}
	accepted := s.ask(r, "Tasks/Submit", m)
	var call struct{ ID, State string }
	if accepted.status != http.StatusOK || json.Unmarshal(accepted.body, &call) != nil {
		accepted.pass(w)
		return
	}
	if !later {
		s.events(w, r, call.ID)
		return
	}
	writeAccepted(w, e.location(f), call.ID, call.State)
}

// location returns the path below which a function's calls can be read.
func (e *endpoint) location(f function) string { return e.path + "/" + url.PathEscape(f.name) }

func prefersAsync(r *http.Request) bool {
	return strings.Contains(strings.Join(r.Header.Values("Prefer"), ","), "respond-async")
}

func writeAccepted(w http.ResponseWriter, location, id, state string) {
	w.Header().Set(callHeader, id)
	w.Header().Set("Preference-Applied", "respond-async")
	w.Header().Set("Location", location+"/"+id)
	writeJSON(w, http.StatusAccepted, map[string]string{"call": id, "state": state})
}

func (f function) runRequest(arguments *messages.Arguments) *messages.RunRequest {
	m := &messages.RunRequest{Socket: f.socket, Named: map[string]string{}}
	for _, value := range arguments.Positional {
		m.Positional = append(m.Positional, messages.SharedText(value))
	}
	for _, named := range arguments.Named {
		m.Named[named.Name], m.Order = messages.SharedText(named.Value), append(m.Order, named.Name)
	}
	return m
}

// rejectBody responds with the reason why the arguments could not be read.
func rejectBody(w http.ResponseWriter, err error) {
	var busy *connect.Error
	switch {
	case errors.As(err, new(*http.MaxBytesError)):
		refuse(w, http.StatusRequestEntityTooLarge, "invalid_argument", "the request body is larger than 64 MiB; send large data as a file: curl -F NAME=@FILE")
	case errors.As(err, &busy) && busy.Code() != connect.CodeInvalidArgument: // the node is out of memory, or the body stalled
		w.Header().Set("Retry-After", "1")
		refuse(w, http.StatusServiceUnavailable, busy.Code().String(), busy.Message())
	default:
		refuse(w, http.StatusBadRequest, "invalid_argument", err.Error())
	}
}

// result responds with the outcome of a call.
func (s *Service) result(w http.ResponseWriter, r *http.Request, f function, id string) {
	if wantsEvents(r) {
		s.events(w, r, id)
		return
	}
	found := s.ask(r, "Tasks/Result", &messages.ResultRequest{Id: id, Timeout: 1})
	if found.status == http.StatusGatewayTimeout {
		writePending(w, id, "running")
		return
	}
	s.answer(w, r, found)
}

func writePending(w http.ResponseWriter, id, state string) {
	w.Header().Set("Retry-After", "1")
	writeJSON(w, http.StatusAccepted, map[string]string{"call": id, "state": state})
}

// answer writes a call's outcome, or reports that it is pending.
func (s *Service) answer(w http.ResponseWriter, r *http.Request, ended *recorded) {
	if ended.status != http.StatusOK {
		ended.pass(w)
		return
	}
	call := new(messages.CallInfo)
	if err := protojson.Unmarshal(ended.body, call); err != nil {
		refuse(w, http.StatusInternalServerError, "internal", err.Error())
		return
	}
	s.writeOutcome(w, r, call)
}

func (s *Service) writeOutcome(w http.ResponseWriter, r *http.Request, call *messages.CallInfo) {
	w.Header().Set(callHeader, call.Id)
	switch call.State {
	case "finished":
		if s.serveBlob(w, r, call.Id, call.GetResult()) {
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, call.GetResult()+"\n") // the client has disconnected
	case "failed", "cancelled", "expired":
		writeJSON(w, http.StatusInternalServerError, map[string]string{"call": call.Id, "state": call.State, "error": call.Error.GetType(),
			"message": cmp.Or(call.Error.GetMessage(), "the call ended in state "+call.State)})
	default:
		writePending(w, call.Id, call.State)
	}
}
