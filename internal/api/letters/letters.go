// Package letters serves the methods about dead letters.
package letters

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/calls"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
)

// Service serves the methods about dead letters.
type Service struct {
	calls   *calls.Service
	cluster backend.Cluster
	reads   *backend.Reader
	sockets *target.Cache
	guard   *guard.Guard
}

// New creates the service. api.New registers it.
func New(calls *calls.Service, cluster backend.Cluster, reads *backend.Reader, sockets *target.Cache, guard *guard.Guard) *Service {
	return &Service{calls: calls, cluster: cluster, reads: reads, sockets: sockets, guard: guard}
}

// Whose returns a call or the dead letter with that ID, for ownership checks.
func (s *Service) Whose(ctx context.Context, text string) (*messages.Call, error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := s.calls.ParseID(bounded, "find", text)
	if err != nil {
		return nil, err
	}
	call, _, err := s.calls.Stored(bounded, &messages.CallQuery{Id: id.Bytes()}, nil)
	if err == nil {
		return call, nil
	}
	letter, missing := s.deadLetter(bounded, "find", text)
	if missing != nil {
		return nil, err
	}
	return letter.Call, nil
}

// Tree returns the document of a workflow. A nested workflow, such as a map member, uses its parent's.
func (s *Service) Tree(ctx context.Context, text string) (string, error) {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	id, err := s.calls.ParseID(bounded, "find", text)
	for err == nil {
		var call *messages.Call
		if call, _, err = s.calls.Whole(bounded, &messages.CallQuery{Id: id.Bytes(), Arguments: true}, nil); err != nil {
			break
		}
		if given := call.GetArguments().GetPositional(); len(given) > 0 && string(given[0]) != "null" {
			return string(given[0]), nil
		}
		around := cmp.Or(messages.CallIDFrom(call.Flowparent), messages.CallIDFrom(call.Parent))
		if around.IsZero() {
			return "", messages.Errorf(messages.NotFound, "find", "workflow "+text, "the workflow's definition is no longer stored")
		}
		id = around
	}
	return "", err
}

// GetDead returns a dead letter with the arguments that a redrive would use.
func (s *Service) GetDead(ctx context.Context, request *connect.Request[messages.GetDeadRequest]) (*connect.Response[messages.DeadInfo], error) {
	const op = "get"
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	info, err := s.wholeLetter(bounded, op, request.Msg.Id)
	return rpc.Respond(info, rpc.Annotate(ctx, err, op, "dead letter "+request.Msg.Id))
}

// wholeLetter converts a letter to its API form, including large arguments.
func (s *Service) wholeLetter(ctx context.Context, op, id string) (*messages.DeadInfo, error) {
	letter, err := s.deadLetter(ctx, op, id)
	if err != nil {
		return nil, err
	}
	call, err := s.calls.Describe(ctx, letter.Call)
	if err != nil {
		return nil, err
	}
	return &messages.DeadInfo{Call: call, Died: letter.Died, Edited: letter.Edited, Message: letter.Message}, nil
}

// deadLetter returns a letter using a linearizable read.
func (s *Service) deadLetter(ctx context.Context, op, text string) (*messages.DeadLetter, error) {
	id, err := s.calls.ParseID(ctx, op, text)
	if err != nil {
		return nil, err
	}
	index, err := s.cluster.ReadIndex(ctx, id.Partition())
	if err != nil {
		return nil, err
	}
	response, err := s.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(id.Partition()), Index: index,
		Query: &messages.QueryRequest_Dead{Dead: &messages.DeadQuery{Id: id.Bytes()}}})
	if err != nil {
		return nil, err
	}
	if found := response.GetDead().GetLetters(); len(found) == 1 {
		return found[0], nil
	}
	return nil, messages.Errorf(messages.NotFound, op, "dead letter "+text, "no such dead letter: it was already retried or dropped, or the call never failed").
		WithHint("list dead letters with `flowcli ls dead`")
}

// EditDead changes the arguments that a redrive would use. They must match the function's signature.
func (s *Service) EditDead(ctx context.Context, request *connect.Request[messages.EditDeadRequest]) (*connect.Response[messages.DeadInfo], error) {
	const op = "edit"
	m := request.Msg
	subject := "dead letter " + m.Id
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	letter, err := s.deadLetter(bounded, op, m.Id)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	edit, err := s.editOf(bounded, op, letter, m.Data)
	if err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	group := messages.CallIDFrom(edit.Id).Partition()
	if err := s.cluster.Stow(bounded, group, messages.MaxInline, true, append(edit.Arguments.Places(), &edit.Value)); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	if _, err := s.change(bounded, group, edit); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	if err := s.recordEdits(ctx, auditedOf(letter)); err != nil {
		return nil, rpc.Annotate(ctx, err, op, subject)
	}
	info, err := s.wholeLetter(bounded, op, m.Id)
	return rpc.Respond(info, rpc.Annotate(ctx, err, op, subject))
}

func (s *Service) editOf(ctx context.Context, op string, letter *messages.DeadLetter, data string) (*messages.EditDead, error) {
	edit, subject := &messages.EditDead{Id: letter.Call.Id}, "dead letter "+calls.IDText(letter.Call.Id)
	if err := s.calls.Blobs.Importer(ctx).Text(&data).Err(); err != nil {
		return nil, err
	}
	var err error
	if letter.Message {
		edit.Value, err = spread.Value([]byte(data))
	} else {
		edit.Arguments, err = spread.Data([]byte(data))
	}
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, op, subject, "%v", err).WithHint("data must be valid JSON")
	}
	if letter.Message {
		return edit, target.CheckSize(op, subject, messages.Only(edit.Value))
	}
	to, err := s.sockets.Find(ctx, op, letter.Call.Socket)
	if errors.Is(err, messages.NotFound) || letter.Call.Socket == "" { // a deleted socket has no signature to check
		return edit, target.CheckSize(op, subject, edit.Arguments)
	} else if err != nil {
		return nil, err
	}
	edit.Arguments, err = s.checkEdit(ctx, op, to, letter.Call.GetArguments(), edit.Arguments, data)
	return edit, err
}

// RedriveDead redrives dead letters with one command per partition, or does a dry run.
func (s *Service) RedriveDead(ctx context.Context, request *connect.Request[messages.RedriveDeadRequest]) (*connect.Response[messages.RedriveDeadResponse], error) {
	const op = "redrive"
	owner, err := rpc.Owner(request.Msg.Owner, request.Header())
	if err != nil {
		return nil, err
	}
	response := &messages.RedriveDeadResponse{}
	err = s.eachLetter(ctx, op, request.Msg.Ids, func(ctx context.Context, group messages.GroupID, ids [][]byte) (*messages.Replies, error) {
		return s.withoutSkipping(ctx, op, group, ids, func(ids [][]byte) (*messages.Replies, error) {
			return s.withSuccessors(ctx, op, ids, func(ids [][]byte, to successor) (*messages.Replies, error) {
				command := &messages.RedriveDead{Ids: ids, Owner: owner, Successor: to.id, TopicPartition: to.topicPartition}
				if request.Msg.DryRun {
					return s.dryRunRedrive(ctx, group, command)
				}
				return s.proposed(ctx, group, command)
			})
		})
	}, func(id string, reply *messages.Reply) {
		response.Redriven = append(response.Redriven, &messages.Redriven{Id: id, Call: calls.IDText(reply.GetEnqueued().GetId()), Error: reply.GetError(), Duplicate: reply.GetEnqueued().GetDuplicate()})
	})
	return rpc.Respond(response, err)
}

// DropDead deletes dead letters with one command per partition.
func (s *Service) DropDead(ctx context.Context, request *connect.Request[messages.DropDeadRequest]) (*connect.Response[messages.DropDeadResponse], error) {
	response := &messages.DropDeadResponse{}
	var dropped []audited // in all partitions, because a socket can have letters in several
	err := s.eachLetter(ctx, "drop", request.Msg.Ids, func(ctx context.Context, group messages.GroupID, ids [][]byte) (*messages.Replies, error) {
		letters, err := s.beforeDrop(ctx, group, ids)
		if err != nil {
			return nil, err
		}
		replies, err := s.change(ctx, group, &messages.DropDead{Ids: ids})
		if err != nil {
			return nil, err
		}
		for i, reply := range replies.GetReplies() {
			if reply.GetError() == nil {
				dropped = append(dropped, letters[i])
			}
		}
		return replies, nil
	}, func(id string, reply *messages.Reply) {
		if reply.GetError() == nil {
			response.Dropped = append(response.Dropped, id)
		}
	})
	slices.SortStableFunc(dropped, func(a, b audited) int {
		return slices.Index(request.Msg.Ids, a.id) - slices.Index(request.Msg.Ids, b.id)
	})
	unrecorded := rpc.Annotate(ctx, s.recordDrops(ctx, dropped), "drop", "dead letters") // also after a partition has failed
	return rpc.Respond(response, cmp.Or(err, unrecorded))
}

// proposed returns the replies to a command about letters.
func (s *Service) proposed(ctx context.Context, group messages.GroupID, command proto.Message) (*messages.Replies, error) {
	reply, _, err := s.cluster.Propose(ctx, group, command)
	return reply.GetReplies(), rpc.Refusal(reply, err)
}

// change is like proposed, but waits for the outcome even if the client disconnects, so that the change
// gets its audit record.
func (s *Service) change(ctx context.Context, group messages.GroupID, command proto.Message) (*messages.Replies, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rpc.Patience)
	defer cancel()
	return s.proposed(ctx, group, command)
}

// dryRunRedrive returns the replies that a redrive would get, using a linearizable read.
func (s *Service) dryRunRedrive(ctx context.Context, group messages.GroupID, command *messages.RedriveDead) (*messages.Replies, error) {
	index, err := s.cluster.ReadIndex(ctx, group)
	if err != nil {
		return nil, err
	}
	response, err := s.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(group), Index: index, Query: &messages.QueryRequest_Redrive{Redrive: command}})
	return response.GetRedriven(), err
}

// eachLetter sends each partition its letters, and returns the replies in request order.
func (s *Service) eachLetter(ctx context.Context, op string, texts []string, ask func(context.Context, messages.GroupID, [][]byte) (*messages.Replies, error), told func(id string, reply *messages.Reply)) error {
	const subject = "dead letters"
	if len(texts) == 0 || len(texts) > messages.MaxDead {
		return messages.Errorf(messages.Invalid, op, subject, "invalid number of call IDs: %d (must be 1 to %d)", len(texts), messages.MaxDead)
	}
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	byGroup, order := map[messages.GroupID][][]byte{}, []messages.GroupID{}
	for _, text := range texts {
		id, err := s.calls.ParseID(bounded, op, text)
		if err != nil {
			return rpc.Annotate(ctx, err, op, subject)
		}
		if byGroup[id.Partition()] == nil {
			order = append(order, id.Partition())
		}
		byGroup[id.Partition()] = append(byGroup[id.Partition()], id.Bytes())
	}
	replies := map[messages.GroupID][]*messages.Reply{}
	for _, group := range order {
		answered, err := ask(bounded, group, byGroup[group])
		if err != nil {
			return rpc.Annotate(ctx, err, op, subject)
		}
		replies[group] = answered.GetReplies()
	}
	for _, text := range texts {
		id, _ := messages.ParseCallID(text)
		next := replies[id.Partition()]
		told(id.String(), next[0])
		replies[id.Partition()] = next[1:]
	}
	return nil
}

func deadInfo(l *messages.DeadLetter) *messages.DeadInfo {
	return &messages.DeadInfo{Call: calls.Info(l.Call), Died: l.Died, Edited: l.Edited, Message: l.Message, Place: l.Place}
}

// later reports whether a letter comes before another in the list.
func later(a, b *messages.DeadLetter) bool {
	if a.Died != b.Died {
		return a.Died > b.Died
	}
	return bytes.Compare(a.Call.Id, b.Call.Id) > 0
}
