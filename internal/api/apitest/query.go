package apitest

import (
	"encoding/binary"
	"strconv"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition"
	"github.com/elasticcode/flow/internal/state/partition/erasure"
	"github.com/elasticcode/flow/internal/state/partition/gates"
	"github.com/elasticcode/flow/internal/state/partition/letters"
	"github.com/elasticcode/flow/internal/state/partition/retention"
	"github.com/elasticcode/flow/internal/state/partition/schedules"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// query answers what a replica is asked.
func query(state kv.View, index uint64, now int64, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	response := &messages.QueryResponse{Index: index}
	switch {
	case q.GetCall() != nil:
		id := messages.CallIDFrom(q.GetCall().Id)
		call, ok := partition.GetCall(state, id, q.GetCall().Arguments, now)
		if !ok {
			return nil, retention.Missing(state, "get", id)
		}
		response.Call = call
	case q.GetCallBlobs() != nil:
		named, err := partition.CallBlobs(state, messages.CallIDFrom(q.GetCallBlobs().Id), q.GetCallBlobs().Hash, now)
		if err != nil {
			return nil, err
		}
		response.CallBlobs = named
	case q.GetErasable() != nil:
		response.Erasable = erasure.Search(state, q.GetErasable())
	case q.GetRelease() != nil:
		response.Release = erasure.Release(state, q.GetRelease())
	case q.GetMap() != nil:
		page, err := partition.ReadMap(state, q.GetMap())
		response.Map = page
		return response, err
	case q.GetNotifications() != nil:
		page, err := partition.Notifications(state, q.GetNotifications())
		response.Notifications = page
		return response, err
	case q.GetBlobs() != nil:
		response.Blobs = values.Blobs(state, q.GetBlobs())
	case q.GetCalls() != nil:
		response.Page = partition.GetCalls(state, q.GetCalls().Ids, now)
	case q.GetResolve() != nil:
		page, err := partition.Resolve(state, q.GetResolve())
		if err != nil {
			return nil, err
		}
		response.Page = page
	case q.GetKey() != nil:
		response.Page = partition.FindAlternates(state, q.GetKey(), now)
	case q.GetList() != nil:
		cursor, err := cursorOf(q.GetList().PageToken)
		if err != nil {
			return nil, err
		}
		response.Page = partition.ListCalls(state, q.GetList(), cursor, int(q.Skip), now)
		response.Page.Skipped = q.Skip
	case q.GetFind() != nil:
		cursor, err := cursorOf(q.GetFind().GetList().GetPageToken())
		if err != nil {
			return nil, err
		}
		response.Page = partition.FindCalls(state, q.GetFind(), cursor, now)
	case q.GetGates() != nil:
		gate, ok := gates.View(state, q.GetGates().Socket)
		if !ok {
			return nil, messages.Errorf(messages.NotFound, "get gate", "socket "+q.GetGates().Socket, "its partition does not know it")
		}
		response.Gate = gate
	case q.GetJournal() != nil:
		var err error
		if response.Journal, response.Call, err = partition.Journal(state, q.GetJournal(), now); err != nil {
			return nil, err
		}
	case q.GetRecording() != nil:
		if err := partition.Recording(state, q.GetRecording(), now, response); err != nil {
			return nil, err
		}
	case q.GetCanary() != nil:
		response.Canary = partition.CanaryCounts(state, q.GetCanary().Processor, now)
	case q.GetPins() != nil:
		response.Pins = partition.QueryPins(state, q.GetPins())
	case q.GetWorkflowPins() != nil:
		response.WorkflowPins = partition.WorkflowPins(state, q.GetWorkflowPins())
	case q.GetMailboxes() != nil:
		page, err := partition.Mailboxes(state, q.GetMailboxes())
		if err != nil {
			return nil, err
		}
		response.Mailboxes = page
	case q.GetActors() != nil:
		page, err := partition.Actors(state, messages.GroupID(q.GetGroup()), q.GetActors())
		if err != nil {
			return nil, err
		}
		response.Actors = page
	case q.GetItems() != nil:
		page, err := partition.Items(state, q.GetItems())
		if err != nil {
			return nil, err
		}
		response.Items = page
	case q.GetSchedules() != nil:
		response.Schedules = schedules.List(state)
	case q.GetNamedSchedules() != nil:
		response.NamedSchedules = schedules.ListNamed(state, q.GetNamedSchedules())
	case q.GetDead() != nil:
		response.Dead = letters.List(state, q.GetDead())
	case q.GetRedrive() != nil:
		replies, err := letters.WouldRedrive(state, messages.GroupID(q.Group), now, q.GetRedrive())
		if err != nil {
			return nil, err
		}
		response.Redriven = replies
	case q.GetExplain() != nil:
		id := messages.CallIDFrom(q.GetExplain().Id)
		why, ok := partition.Explain(state, id, now)
		if !ok {
			return nil, retention.Missing(state, "explain", id)
		}
		response.Explanation = why
	case q.GetWorkflow() != nil:
		standing, err := partition.Workflow(state, q.GetWorkflow())
		if err != nil {
			return nil, err
		}
		response.Workflow = standing
	case q.GetLogs() != nil:
		response.Logs = partition.Logs(state, messages.CallIDFrom(q.GetLogs().Id), q.GetLogs().Attempt)
	case q.GetStats() != nil:
		response.Stats = partition.Count(state, q.GetStats().Socket)
	case q.GetMetrics() != nil:
		response.Metrics = partition.Metrics(state, q.GetMetrics(), now)
	case q.GetBusiest() != nil:
		response.Busiest = partition.Busiest(state, q.GetBusiest())
	case q.GetActivity() != nil:
		response.Activity = partition.Activity(state, q.GetActivity(), now)
	case q.GetStandings() != nil:
		response.Standings = partition.Standings(state)
	case q.GetWaiting() != nil:
		response.Waiting = partition.Waiting(state)
	}
	return response, nil
}

func cursorOf(place string) ([]byte, error) {
	if place == "" {
		return nil, nil
	}
	seq, err := strconv.ParseUint(place, 10, 64)
	return binary.BigEndian.AppendUint64(nil, seq), err
}
