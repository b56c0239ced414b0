package ingest

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/messages"
)

// rowItem converts a row of an outbox. Its call is the one that a client would create with the same
// key, so a key can be used in both ways.
func (s *stream) rowItem(m *broker.Message) *messages.IngestItem {
	to := s.plan.sockets[m.Row.Socket]
	sum := sha256.Sum256(append(bytes.Clone(m.Row.Args), m.Row.Kwargs...))
	digest := sum[:16]
	// The row's writer can find these IDs. A row that is valid now has another one than when it was not.
	seq, _ := strconv.ParseUint(m.ID, 10, 64)
	letters, index := messages.RowLetterID(to.name, string(m.Key), digest, to.partition), int(uint16(2*seq))
	item := &messages.IngestItem{Name: to.name, Origin: "source " + s.name, Letter: letters.At(index).Bytes()}
	request, err := s.request(m)
	if err == nil {
		err = parseOptions(m.Row.Options, request)
	}
	if err == nil {
		item.Call, err = s.enqueue(to, request, string(m.Key))
	}
	if err != nil {
		item.Invalid, item.Letter = reason(m, err), letters.At(index+1).Bytes()
		item.Call = &messages.Enqueue{Id: item.Letter, Socket: to.id, Owner: s.plan.owner, Arguments: rowArguments(m.Row, request), RunTags: to.ValidRunTags(request)}
		_ = to.OmitUnset(request.GetUnset(), item.Call.Arguments) // for a redrive; the row is rejected anyway
	} else if item.Call.Content == nil { // the arguments are large
		item.Call.Content = digest
	}
	return item
}

// request returns a request with a row's arguments. It returns nil only if they are invalid.
func (s *stream) request(m *broker.Message) (*messages.RunRequest, error) {
	if m.Invalid != "" {
		return nil, errors.New(m.Invalid)
	}
	args, argsErr := s.validate(m.Row.Args)
	kwargs, kwargsErr := s.validate(m.Row.Kwargs)
	if err := errors.Join(argsErr, kwargsErr); err != nil {
		return nil, err
	}
	var positional []json.RawMessage
	if args[0] != '[' || kwargs[0] != '{' || json.Unmarshal(args, &positional) != nil {
		return nil, errors.New("args must be a JSON array, and kwargs must be a JSON object")
	}
	r := &messages.RunRequest{Named: map[string]string{}}
	for _, value := range positional {
		r.Positional = append(r.Positional, string(value))
	}
	if err := readNamed(kwargs, r); err != nil {
		return nil, err
	}
	if n := len(r.Positional) + len(r.Named); n > maxArguments {
		return nil, fmt.Errorf("the row has too many arguments: %d (limit %d)", n, maxArguments)
	}
	if len(m.Key) == 0 || len(m.Key) > messages.MaxKey {
		return r, fmt.Errorf("the key must have 1 to %d bytes", messages.MaxKey)
	}
	return r, nil
}

// readNamed adds the members of a JSON object to a request, in their order.
func readNamed(object []byte, r *messages.RunRequest) error {
	decoder := json.NewDecoder(bytes.NewReader(object))
	if _, err := decoder.Token(); err != nil {
		return err
	}
	for decoder.More() {
		token, err := decoder.Token()
		var value json.RawMessage
		if err == nil {
			err = decoder.Decode(&value)
		}
		if err != nil {
			return err
		}
		name, _ := token.(string) // the object is valid JSON
		if _, repeated := r.Named[name]; repeated || len(name) > maxNameBytes {
			return fmt.Errorf("the name %.40q in kwargs is repeated, or longer than %d bytes", name, maxNameBytes)
		}
		r.Named[name], r.Order = string(value), append(r.Order, name)
	}
	return nil
}

// parseOptions adds a row's options to a request. They have the same form as in the JSON API.
func parseOptions(text []byte, r *messages.RunRequest) error {
	given := &messages.RunRequest{}
	if err := protojson.Unmarshal(text, given); err != nil {
		return fmt.Errorf("invalid options: %w", err)
	}
	allowed := &messages.RunRequest{Delay: given.Delay, NotBefore: given.NotBefore, Priority: given.Priority, Tags: given.Tags, Policy: given.Policy,
		RunTags: given.RunTags, ProtectedTags: given.ProtectedTags}
	if !proto.Equal(given, allowed) {
		return errors.New("invalid options: only delay, notBefore, priority, tags, runTags, protectedTags and policy are allowed")
	}
	proto.Merge(r, allowed)
	r.Unset = spread.UnsetOfRow(r)
	return nil
}

// rowArguments returns the arguments of a row's dead letter. If they are invalid, r is nil, and the
// letter has the text of the two columns.
func rowArguments(row *broker.Row, r *messages.RunRequest) *messages.Arguments {
	if r == nil {
		return &messages.Arguments{Positional: [][]byte{quote(row.Args), quote(row.Kwargs)}}
	}
	args := &messages.Arguments{}
	for _, value := range r.Positional {
		args.Positional = append(args.Positional, []byte(value))
	}
	for _, name := range r.Order {
		args.Named = append(args.Named, &messages.NamedValue{Name: name, Value: []byte(r.Named[name])})
	}
	return args
}
