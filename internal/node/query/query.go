// Package query dispatches queries to the state of a partition. The API's tests use it too, so it
// must import only messages, shardquery and the packages of internal/state.
package query

import (
	"encoding/binary"
	"strconv"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/outbox"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/durable"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/internal/state/partition/readplan"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/sinks"
	partitionsources "github.com/elasticcode/flow/internal/state/partition/sources"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/move"
	"github.com/elasticcode/flow/internal/state/partition/storedcode"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// maxChunks bounds the chunks of a large value that one answer has: it must fit a
// peer's frame.
const maxChunks = 16

// Dispatch runs a query on the state of a partition, and stores the result in to. now is in Unix microseconds.
func Dispatch(view kv.View, request *messages.QueryRequest, to *messages.QueryResponse, now int64) error {
	return dispatch(view, request, to, now, nil)
}

func dispatch(view kv.View, request *messages.QueryRequest, to *messages.QueryResponse, now int64, buffer *call.Buffer) error {
	if err := checkStamp(view, request); err != nil {
		return err
	}
	if err := checkActor(view, request); err != nil {
		return err
	}
	switch q := request.GetQuery().(type) {
	case *messages.QueryRequest_Call:
		id := messages.CallIDFrom(q.Call.GetId())
		found, ok := partition.GetCall(view, id, q.Call.GetArguments(), now)
		if !ok {
			return retention.Missing(view, "get", id)
		}
		to.Call = found
	case *messages.QueryRequest_Calls:
		to.Page = partition.GetCalls(view, q.Calls.GetIds(), now)
	case *messages.QueryRequest_Key:
		if q.Key.GetRowLetters() {
			to.Call = partitionsources.RowLetter(view, messages.CallIDFrom(q.Key.Id))
			break
		}
		to.Page = partition.FindAlternates(view, q.Key, now)
	case *messages.QueryRequest_FormerOwner:
		var err error
		to.FormerOwner, err = partition.FormerOwner(view, messages.GroupID(request.GetGroup()), q.FormerOwner, now)
		return err
	case *messages.QueryRequest_Answers:
		to.Answers, to.Page = partition.ListAnswers(view, q.Answers, now)
	case *messages.QueryRequest_AppliedFrom:
		to.AppliedFrom = outbox.AppliedFrom(view, messages.GroupID(q.AppliedFrom.GetSender()))
	case *messages.QueryRequest_Resolve:
		page, err := partition.Resolve(view, q.Resolve)
		if err != nil {
			return err
		}
		to.Page = page
	case *messages.QueryRequest_Explain:
		id := messages.CallIDFrom(q.Explain.GetId())
		why, ok := partition.Explain(view, id, now)
		if !ok {
			return retention.Missing(view, "explain", id)
		}
		to.Explanation = why
	case *messages.QueryRequest_Workflow:
		standing, err := partition.Workflow(view, q.Workflow)
		if err != nil {
			return err
		}
		to.Workflow = standing
	case *messages.QueryRequest_Logs:
		to.Logs = partition.Logs(view, messages.CallIDFrom(q.Logs.GetId()), q.Logs.GetAttempt())
	case *messages.QueryRequest_Stats:
		to.Stats = partition.Count(view, q.Stats.GetSocket())
	case *messages.QueryRequest_List:
		cursor, err := cursorOf(q.List.GetPageToken())
		if err != nil {
			return err
		}
		to.Page = partition.ListShownCallsInto(buffer, view, q.List, cursor, int(request.GetSkip()), now)
		to.Page.Skipped = request.GetSkip()
	case *messages.QueryRequest_Find:
		cursor, err := cursorOf(q.Find.GetList().GetPageToken())
		if err != nil {
			return err
		}
		to.Page = partition.FindCalls(view, q.Find, cursor, now)
	case *messages.QueryRequest_Gates:
		gate, ok := gates.View(view, q.Gates.GetSocket())
		if !ok {
			return messages.Errorf(messages.NotFound, "list waiting arguments of", "socket "+q.Gates.GetSocket(), "the function is still being set up; try again in a moment")
		}
		to.Gate = gate
	case *messages.QueryRequest_Mailboxes:
		page, err := partition.Mailboxes(view, q.Mailboxes)
		to.Mailboxes = page
		if c := move.OfSocket(view, q.Mailboxes.GetSocket()); c != nil {
			to.Move = partition.MoveOf(view, c.Name)
		}
		return err
	case *messages.QueryRequest_Limits:
		page, err := partition.Limits(view, q.Limits, now)
		to.Limits = page
		return err
	case *messages.QueryRequest_Actors:
		page, positions, err := partition.ActorsWithPositions(view, messages.GroupID(request.GetGroup()), q.Actors)
		to.Actors, to.Move = page, partition.MoveOf(view, classOf(q.Actors))
		if request.Shards > 1 {
			to.Positions = positions
		}
		return err
	case *messages.QueryRequest_Move:
		to.Move = partition.DescribeMove(view, q.Move, now)
	case *messages.QueryRequest_ActorData:
		to.ActorData = partition.ActorData(view, q.ActorData, now)
	case *messages.QueryRequest_Erasable:
		to.Erasable = erasure.Search(view, q.Erasable)
	case *messages.QueryRequest_Release:
		to.Release = erasure.Release(view, q.Release)
	case *messages.QueryRequest_Read:
		to.Read = readplan.Plan(view, messages.GroupID(request.GetGroup()), q.Read)
	case *messages.QueryRequest_Map:
		page, err := partition.ReadMap(view, q.Map)
		to.Map = page
		return err
	case *messages.QueryRequest_Notifications:
		page, err := partition.Notifications(view, q.Notifications)
		to.Notifications, to.Stay = page, partition.NotificationsStay(view, q.Notifications)
		to.StateId = partition.NotifiedID(view, messages.GroupID(request.GetGroup()), q.Notifications)
		return err
	case *messages.QueryRequest_ActorVersion:
		var err error
		to.ActorVersion, err = partition.ActorVersion(view, messages.GroupID(request.GetGroup()), q.ActorVersion)
		return err
	case *messages.QueryRequest_Items:
		page, err := partition.Items(view, q.Items)
		to.Items = page
		return err
	case *messages.QueryRequest_Chunks:
		to.Chunks = &messages.Chunks{Data: values.Chunks(view, q.Chunks.GetHash(), q.Chunks.GetFirst(), min(q.Chunks.GetCount(), maxChunks))}
	case *messages.QueryRequest_Lease:
		to.Lease = partition.Lease(view, q.Lease)
	case *messages.QueryRequest_Blobs:
		to.Blobs = values.Blobs(view, q.Blobs)
	case *messages.QueryRequest_CallBlobs:
		named, err := partition.CallBlobs(view, messages.CallIDFrom(q.CallBlobs.GetId()), q.CallBlobs.GetHash(), now)
		to.CallBlobs = named
		return err
	case *messages.QueryRequest_Schedules:
		to.Schedules = schedules.List(view)
	case *messages.QueryRequest_NamedSchedules:
		to.NamedSchedules = schedules.ListNamed(view, q.NamedSchedules)
	case *messages.QueryRequest_Sinks:
		to.Sinks = sinks.List(view, q.Sinks.GetSink())
	case *messages.QueryRequest_Pressure:
		to.Pressure = partitionsources.QueryPressure(view, q.Pressure)
	case *messages.QueryRequest_Waiting:
		to.Waiting = partition.Waiting(view)
	case *messages.QueryRequest_Standings:
		to.Standings = partition.Standings(view)
	case *messages.QueryRequest_Dead:
		to.Dead = letters.List(view, q.Dead)
	case *messages.QueryRequest_Redrive:
		replies, err := partition.WouldRedrive(view, messages.GroupID(request.GetGroup()), now, q.Redrive)
		if err != nil {
			return err
		}
		to.Redriven = replies
	case *messages.QueryRequest_Journal:
		var err error
		to.Journal, to.Call, err = partition.Journal(view, q.Journal, now)
		return err
	case *messages.QueryRequest_Repair:
		var err error
		to.Repair, err = durable.WouldRepair(view, messages.GroupID(request.GetGroup()), now, q.Repair)
		return err
	case *messages.QueryRequest_Recording:
		return partition.Recording(view, q.Recording, now, to)
	case *messages.QueryRequest_Canary:
		to.Canary = partition.CanaryCounts(view, q.Canary.GetProcessor(), now)
	case *messages.QueryRequest_Code:
		to.Code = storedcode.Read(view, q.Code)
	case *messages.QueryRequest_Pins:
		to.Pins = partition.QueryPins(view, q.Pins)
	case *messages.QueryRequest_WorkflowPins:
		to.WorkflowPins = partition.WorkflowPins(view, q.WorkflowPins)
	case *messages.QueryRequest_Metrics:
		to.Metrics = partition.Metrics(view, q.Metrics, now)
	case *messages.QueryRequest_Busiest:
		to.Busiest = partition.Busiest(view, q.Busiest)
	case *messages.QueryRequest_Activity:
		to.Activity = partition.Activity(view, q.Activity, now)
	case *messages.QueryRequest_Backlogs:
		to.Backlogs = partition.Backlogs(view, now)
	default:
		return messages.Errorf(messages.Invalid, "query partition", "", "this node's version does not support the query; upgrade the node")
	}
	return nil
}

// cursorOf turns the place behind a row, its number in the order of arrival,
// into what lists go on from.
func cursorOf(place string) ([]byte, error) {
	if place == "" {
		return nil, nil
	}
	seq, err := strconv.ParseUint(place, 10, 64)
	if err != nil {
		return nil, messages.Errorf(messages.Invalid, "list calls", place, "invalid page token; start again from the first page")
	}
	return binary.BigEndian.AppendUint64(nil, seq), nil
}
