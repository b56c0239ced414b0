package objects

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/code/compare"
	"github.com/elasticcode/flow/internal/shardquery"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/external"
	"github.com/elasticcode/flow/internal/state/model/values"
	"github.com/elasticcode/flow/internal/state/partition/lineage"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// This file searches for the stored values that new code would misread. A value that is beyond the limits of
// the search, or is stored after it, is not misread either, because the periods make its calls stall.

const (
	searchTimeout    = 2 * time.Minute
	maxSearchedCalls = 2000 // of one socket and shard
	maxFindings      = 3    // in one refusal
)

// A finding is a change, and a value that it affects.
type finding struct {
	*messages.ValueChange
	example string
}

// reviewValues proposes the verdict on the review in a processor's history.
func (o *Service) reviewValues(ctx context.Context, processor *messages.Object, history *messages.ValueHistory) error {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	periods, risks := compare.Review(history)
	var findings []finding
	for _, risk := range risks {
		search := o.searchCalls
		if strings.HasSuffix(risk.Subject, ".*") {
			search = o.searchActors
		}
		found, err := search(ctx, processor, risk)
		if err != nil {
			return err
		}
		if found != nil && !slices.ContainsFunc(findings, func(f finding) bool { return f.ValueChange == found.ValueChange }) {
			findings = append(findings, *found)
		}
		if len(findings) == maxFindings {
			break
		}
	}
	verdict := &messages.ReviewManifest{Processor: processor.Id, ValueReview: history.Review.Id}
	if len(findings) > 0 {
		verdict.Refusal = refusalOf(processor, findings).Info()
	} else {
		verdict.Periods = periods
	}
	reply, _, err := o.cluster.Propose(ctx, messages.Meta, verdict)
	return rpc.Refusal(reply, err)
}

func refusalOf(processor *messages.Object, findings []finding) *messages.Error {
	var problems []string
	for _, f := range findings {
		problems = append(problems, fmt.Sprintf("%s (%s); %s", f.Message, f.example, f.Remedy))
	}
	return messages.Errorf(messages.Conflict, "update", subjectOf(processor.Kind, processor.Name), "the new code would misread stored values: %s", strings.Join(problems, "\n")).
		WithHint("to deploy it anyway, which deletes nothing, run: flowcli spawn -n %s --accept-changes", processor.Name)
}

// searchActors returns the first actor that a risk affects, or nil.
func (o *Service) searchActors(ctx context.Context, processor *messages.Object, risk compare.Risk) (*finding, error) {
	class, err := o.class(ctx, processor, strings.TrimSuffix(risk.Subject, ".*"))
	if err != nil {
		return nil, err
	}
	token := ""
	for range maxSearchedPages {
		page, err := class.Actors(ctx, o.queryLatest, &messages.ActorsQuery{Rows: messages.MaxPageRows, PageToken: token, State: true})
		if err != nil && !errors.Is(err, messages.NotFound) { // a partition learns of a class from its first socket
			return nil, err
		}
		for _, a := range page.GetActors() {
			if change := compare.Affected(risk.Changes, compare.Stored{State: []byte(a.State), Maps: a.Maps}); change != nil && risk.Covers(a.Updated) {
				return &finding{change, fmt.Sprintf("it affects the actor %.80q", a.ActorId)}, nil
			}
		}
		if token = page.GetNextPageToken(); token == "" {
			break
		}
	}
	return nil, nil
}

// searchCalls returns the first unfinished call that a risk affects, or nil.
func (o *Service) searchCalls(ctx context.Context, processor *messages.Object, risk compare.Risk) (*finding, error) {
	sockets, err := o.socketsOfFunction(ctx, processor, risk.Subject)
	for _, socket := range sockets {
		for _, partition := range shard.All(socket.GetSocket()) {
			if found, err := o.searchShard(ctx, processor, socket, partition, risk); found != nil || err != nil {
				return found, err
			}
		}
	}
	return nil, err
}

func (o *Service) searchShard(ctx context.Context, processor, socket *messages.Object, partition messages.GroupID, risk compare.Risk) (*finding, error) {
	list := &messages.ListCallsRequest{Socket: socket.Id, Unfinished: true, Ascend: true, NoTotal: true, Rows: messages.MaxPageRows}
	for searched := 0; searched < maxSearchedCalls; searched += messages.MaxPageRows {
		listed, err := o.queryLatest(ctx, shardquery.To(socket.GetSocket(), partition, &messages.QueryRequest{Query: &messages.QueryRequest_List{List: list}}))
		if err != nil && !errors.Is(err, messages.NotFound) {
			return nil, err
		}
		for _, call := range listed.GetPage().GetCalls() {
			if !risk.Covers(lineage.Written(call)) || keepsItsCode(processor.GetProcessor(), call) {
				continue
			}
			read, err := o.cluster.Query(ctx, &messages.QueryRequest{Group: uint32(partition), Index: listed.Index, Query: &messages.QueryRequest_Call{Call: &messages.CallQuery{Id: call.Id, Arguments: true}}})
			if err != nil && !errors.Is(err, messages.NotFound) {
				return nil, err
			}
			if change := compare.Affected(risk.Changes, compare.Stored{Arguments: read.GetCall().GetArguments()}); change != nil && read.GetCall() != nil {
				return &finding{change, "it affects the queued call " + messages.CallIDFrom(call.Id).String()}, nil
			}
		}
		next := listed.GetPage().GetNext()
		if len(next) != 8 {
			break
		}
		list.PageToken = strconv.FormatUint(binary.BigEndian.Uint64(next), 10)
	}
	return nil, nil
}

// keepsItsCode reports whether an unfinished call will not read its arguments with new code. External
// nodes cannot keep old code.
func keepsItsCode(p *messages.Processor, call *messages.Call) bool {
	if call.Kind.IsStep() || !call.Kind.Durable() && (call.State == messages.CallState_RUNNING || len(call.Workflow) > 0) {
		return true
	}
	hasStarted := call.Kind.Durable() && call.Attempt > 0 && call.Misfit == ""
	return !p.External && (hasStarted || call.SameCommit != "" || call.Step.GetCommit() != "" || call.Step.GetPinned() != 0)
}

func (o *Service) socketsOfFunction(ctx context.Context, processor *messages.Object, function string) (sockets []*messages.Object, err error) {
	err = o.reads.View(ctx, func(view kv.View, _ uint64) error {
		sockets = slices.DeleteFunc(socketsOf(view, processor), func(s *messages.Object) bool { return s.GetSocket().Function != function })
		return nil
	})
	return sockets, err
}

// allowChanges checks that a caller who overrides the refusal may deploy code. A restart needs less.
func (o *Service) allowChanges(ctx context.Context, m *messages.UpdateRequest) error {
	if m.Kind != messages.Kind_KIND_PROCESSOR || !m.AcceptChanges && !m.StallChanges {
		return nil
	}
	return o.guard.Allow(ctx, messagesconnect.ObjectsUpdateProcedure, &messages.UpdateRequest{Kind: m.Kind, Name: m.Name, Fields: []string{"processor.commit"}})
}

// refusedCode is the subject of the warning about code that was refused. The console offers to accept it.
const refusedCode = "refused code"

// refusalOfChanges returns why a processor's new code was refused by its review of stored values, or "".
func refusalOfChanges(view kv.View, processor *messages.Object) string {
	if processor.GetProcessor().External {
		return external.RefusalOfChanges(view, processor.Id)
	}
	if !hasPendingUpdate(processor) && !values.IsUnchecked(view, processor.Id) {
		return ""
	}
	return values.Current(view, processor).GetRefusal()
}
