package recording

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/internal/code"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/messages"
)

// maxHistoryBytes limits the earlier turns in one call frame.
const maxHistoryBytes = 16 << 20

// Config describes how code runs on this machine.
type Config struct {
	Code     *code.LocalCode
	Consent  bool // the user allows side effects
	Debug    bool // an exception starts a debugger
	Manifest bool // the worker builds the manifest of its code
	Stdin    *os.File
	Output   io.Writer         // receives what the code prints
	Note     func(text string) // receives the calls that are not sent, and the items; may be nil
}

func (c Config) note(text string) {
	if c.Note != nil {
		c.Note(text)
	}
}

func (c Config) worker(g *gateway) worker.LocalConfig {
	return worker.LocalConfig{Code: c.Code.Environment, Variables: g.variables(), Consent: c.Consent, Debug: c.Debug, Manifest: c.Manifest, Stdin: c.Stdin, Output: c.Output}
}

// Load only imports code. It returns the manifest that its worker has built, as JSON.
func Load(ctx context.Context, config Config) (manifest string, err error) {
	g, err := startGateway(config.note)
	if err != nil {
		return "", err
	}
	defer g.close()
	return worker.LoadLocal(ctx, config.worker(g))
}

// Session is a worker with imported code.
type Session struct {
	config  Config
	net     *client.Client // only reads blobs and stored maps
	gateway *gateway
	worker  *worker.Local
}

// Start imports code. The error for a failed import is worker.ErrLoad.
func Start(ctx context.Context, net *client.Client, config Config) (*Session, error) {
	if config.Debug && config.Code.Language == messages.Go {
		return nil, messages.Errorf(messages.Invalid, "debug", config.Code.Module, "--pdb works only with Python and Node.js code")
	}
	g, err := startGateway(config.note)
	if err != nil {
		return nil, err
	}
	w, err := worker.StartLocal(ctx, config.worker(g))
	if err != nil {
		g.close()
		return nil, err
	}
	return &Session{config, net, g, w}, nil
}

// Manifest returns the manifest that the worker has built as JSON, if the Config has requested it.
func (s *Session) Manifest() string { return s.worker.Manifest }

// Close ends the worker.
func (s *Session) Close() {
	s.worker.Close()
	s.gateway.close()
}

// ErrConsent is the error for a function that may have side effects.
var ErrConsent = errors.New("the function may have side effects")

// Run runs a recording on a function that Describe has returned. Without consent, it runs only
// harmless functions, and no steps. If it returns worker.Stopped, worker.Died or the context's error, the session
// has ended.
func (s *Session) Run(ctx context.Context, r *messages.Recording, f *Function, purpose Purpose) (*worker.Done, error) {
	if (!f.Harmless() || r.Call.Kind.IsStep()) && !s.config.Consent {
		return nil, ErrConsent
	}
	if reason := f.OtherKind(r.Call.Kind); reason != "" {
		return nil, messages.Errorf(messages.Invalid, "run", r.Function, "%s", reason)
	}
	w, err := Work(r, purpose)
	if err != nil {
		return nil, err
	}
	if step := w.Turn.GetStep(); step != nil {
		step.Kind = f.Kind
	} else {
		w.Kind = f.Kind
	}
	w.ReadMap = s.mapReader(ctx, r)
	blobs := Blobs(w)
	defer func() {
		for _, h := range blobs {
			os.Remove(filepath.Join(s.worker.Inputs(), HashOf(h.URL)))
		}
	}()
	if err := Download(ctx, s.net, blobs, s.worker.Inputs()); err != nil {
		return nil, err
	}
	s.gateway.serve(attemptInfo(r.Call, w), s.worker.Inputs())
	if w.Turn == nil {
		return s.worker.Run(ctx, w, s.notify)
	}
	return s.replay(ctx, w)
}

// replay sends a long history in several frames, as a slot does after a miss.
func (s *Session) replay(ctx context.Context, w worker.Work) (*worker.Done, error) {
	for left := w.Turn.History; ; {
		n := min(len(left), 1)
		for size := 0; n < len(left); n++ {
			if size += proto.Size(left[n-1]); size+proto.Size(left[n]) > maxHistoryBytes {
				break
			}
		}
		w.Turn.History, left = left[:n], left[n:]
		done, err := s.worker.Run(ctx, w, s.notify)
		if err != nil || done.Miss == 0 {
			return done, err
		}
		if len(left) == 0 || left[0].Number != done.Miss {
			return nil, fmt.Errorf("internal error: the worker lacks turn %d of call %s", done.Miss, w.Call)
		}
	}
}

func (s *Session) notify(event worker.Event) {
	switch e := event.(type) {
	case worker.Append:
		if len(e.Item) > 0 {
			s.config.note("item: " + Brief(string(e.Item)))
		}
	case worker.Stray:
		s.config.note("uncaught error: " + e.Error)
	}
}

// attemptInfo returns what the running attempt reads about its own call.
func attemptInfo(call *messages.CallInfo, w worker.Work) *messages.CallInfo {
	return &messages.CallInfo{
		Id: call.Id, State: "running", Socket: call.Socket, Tracking: call.Tracking, Attempts: w.Attempt,
		Tries: w.Tries, Crashes: w.Crashes, Lost: w.Lost, MaxRetries: int32(w.MaxRetries), Flowparent: call.Flowparent, Path: call.Path, Tick: call.Tick,
	}
}

// Download writes blobs to a directory. Each file is named for its blob's hash.
func Download(ctx context.Context, net *client.Client, blobs []messages.Handle, dir string) error {
	for _, h := range blobs {
		data, err := net.Open(ctx, h)
		if err != nil {
			return err
		}
		file, err := os.OpenFile(filepath.Join(dir, HashOf(h.URL)), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_, err = io.Copy(file, data)
			err = errors.Join(err, file.Close())
		}
		if data.Close(); err != nil {
			return err
		}
	}
	return nil
}

// Raised is the error for an exception in user code that a probe has run.
type Raised struct{ Failure *messages.Failure }

func (r Raised) Error() string { return Summary(r.Failure) }

// probe calls a function of flow_runner/probes.py, nodejs/local.cjs or flow/probes.go, and decodes its result.
func (s *Session) probe(ctx context.Context, result any, name string, arguments ...string) error {
	w := worker.Work{Call: messages.NewCallID(name, 1, 0), Attempt: 1, Function: "?" + name, Socket: arguments[0], Arguments: &messages.Arguments{}}
	for _, text := range arguments {
		quoted, _ := json.Marshal(text) // a string always has a JSON form
		w.Arguments.Positional = append(w.Arguments.Positional, quoted)
	}
	done, err := s.worker.Run(ctx, w, s.notify)
	if err != nil {
		return err
	}
	if done.Outcome != messages.Outcome_OK {
		return Raised{done.Failure}
	}
	return json.Unmarshal(done.Result, result)
}

// Describe returns a function of the imported code, or nil if it does not exist.
func (s *Session) Describe(ctx context.Context, name string) (*Function, error) {
	code := s.config.Code
	if at := slices.IndexFunc(code.Functions, func(f *messages.Function) bool { return f.Name == name }); at >= 0 && code.Language == messages.NodeJS {
		return &Function{Function: code.Functions[at], Pure: code.Pure[name], destructures: true}, nil
	}
	var found *struct {
		Function json.RawMessage
		Pure     bool
	}
	if err := s.probe(ctx, &found, "describe", name); err != nil || found == nil {
		return nil, err
	}
	f := &Function{Function: &messages.Function{}, Pure: found.Pure, destructures: code.Language == messages.Go || code.Language == messages.NodeJS}
	return f, protojson.Unmarshal(found.Function, f.Function)
}

// TypeMisfit returns why a call's arguments do not have the types that its function declares, or "".
func (s *Session) TypeMisfit(ctx context.Context, r *messages.Recording, f *Function) (reason string, err error) {
	if !s.hasTypes() && s.config.Code.Language != messages.NodeJS { // a declaration can have a schema
		return "", nil
	}
	arguments, _ := worker.CallJSON(&worker.Work{Arguments: r.Call.Arguments})
	err = s.probe(ctx, &reason, "misfit", r.Function, f.Kind.Word(), string(arguments))
	return reason, err
}

// StateMisfit returns why a state cannot be loaded by the class of a method, or "".
func (s *Session) StateMisfit(ctx context.Context, method, state string) (reason string, err error) {
	err = s.probe(ctx, &reason, "state_misfit", method, state)
	return reason, err
}

// UnknownFields returns the fields in a state that the class of a method does not declare. The state must fit that class.
func (s *Session) UnknownFields(ctx context.Context, method, state string) (fields []string, err error) {
	if s.hasTypes() {
		err = s.probe(ctx, &fields, "unknown_fields", method, state)
	}
	return fields, err
}

func (s *Session) hasTypes() bool {
	return s.config.Code.Language == messages.Go || s.config.Code.Language == messages.Python && s.config.Code.Edition >= 2
}

// Defaults runs the constructor of a method's class, and returns the state of a new actor.
func (s *Session) Defaults(ctx context.Context, method, actorID string) (state string, err error) {
	err = s.probe(ctx, &state, "defaults", method, actorID)
	return state, err
}
