package features

import (
	"bytes"
	"context"
	"strings"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	rpc "github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	idsPerRequest = 256
	daily         = "0 9 * * *"
	mapWorkflow   = `{"map": {"run": "go.price", "spread": true}}`
)

// api sends a trial's requests as JSON, or through the package client. The jobs in this file work with both.
type api struct {
	*trial
	json bool
}

func overHTTP(do func(api) (int, error)) job {
	return func(t *trial) (int, error) { return do(api{t, true}) }
}

func overClient(do func(api) (int, error)) job {
	return func(t *trial) (int, error) { return do(api{t, false}) }
}

func ask[Service, Request, Response any](a api, name string,
	method func(Service, context.Context, *connect.Request[Request]) (*connect.Response[Response], error), request *Request) (*Response, error) {
	if !a.json {
		return client.Ask(a.ctx, a.Clients[0], method, request)
	}
	response := new(Response)
	return response, a.postJSON(name, any(request).(proto.Message), any(response).(proto.Message))
}

// byTag sums the results of do for each page of the trial's calls.
func (a api) byTag(rows int32, do func(ids []string) (int, error)) (sum int, _ error) {
	for request := (&messages.ListCallsRequest{Tags: []string{a.tag()}, Rows: rows, NoTotal: true}); ; {
		page, err := ask(a, "Tasks/ListCalls", rpc.TasksClient.ListCalls, request)
		if err != nil || len(page.Calls) == 0 {
			return sum, err
		}
		var ids []string
		for _, call := range page.Calls {
			ids = append(ids, call.Id)
		}
		n, err := do(ids)
		if sum, request.PageToken = sum+n, page.NextPageToken; err != nil || page.NextPageToken == "" {
			return sum, err
		}
	}
}

func listIDs(a api) (int, error) {
	return a.byTag(1000, func(ids []string) (int, error) { return len(ids), nil })
}

func listArguments(a api) (n int, _ error) {
	for request := (&messages.ListCallsRequest{Tags: []string{a.tag()}, Rows: 100, NoTotal: true, Results: true, Arguments: true}); ; {
		page, err := ask(a, "Tasks/ListCalls", rpc.TasksClient.ListCalls, request)
		for _, call := range page.GetCalls() {
			for _, value := range call.GetArguments().Places() {
				n += bytes.Count(*value, []byte(a.customer+"-"))
			}
		}
		if request.PageToken = page.GetNextPageToken(); err != nil || request.PageToken == "" {
			return n, err
		}
	}
}

func cancelByTag(a api) (int, error) {
	return a.byTag(idsPerRequest, func(ids []string) (n int, _ error) {
		response, err := ask(a, "Tasks/CancelCalls", rpc.TasksClient.CancelCalls, &messages.CancelCallsRequest{Ids: ids})
		for _, call := range response.GetCalls() {
			if call.State == "cancelled" {
				n++
			}
		}
		return n, err
	})
}

func readLogs(a api) (int, error) {
	return a.byTag(1000, func(ids []string) (int, error) {
		return a.each(func(i int, _ order) (int, error) {
			response, err := ask(a, "Tasks/Logs", rpc.TasksClient.Logs, &messages.LogsRequest{Id: ids[i]})
			if len(response.GetLogs()) == 0 {
				return 0, err
			}
			return strings.Count(response.Logs[0].Text, logged) / linesPerLog, err
		})
	})
}

func runMap(a api) (int, error) {
	call, err := ask(a, "Tasks/Run", rpc.TasksClient.Run, &messages.RunRequest{Workflow: mapWorkflow, Data: new(encode(a.orders))})
	return a.ids(call.GetResult(), err)
}

func redrive(a api) (n int, _ error) {
	for request := (&messages.ListDeadRequest{Socket: "go.fragile", Rows: idsPerRequest}); ; {
		page, err := ask(a, "Tasks/ListDead", rpc.TasksClient.ListDead, request)
		if err != nil || len(page.Letters) == 0 {
			return n, err
		}
		var ids []string
		for _, letter := range page.Letters {
			ids = append(ids, letter.GetCall().GetId())
		}
		response, err := ask(a, "Tasks/RedriveDead", rpc.TasksClient.RedriveDead, &messages.RedriveDeadRequest{Ids: ids})
		if n, request.PageToken = n+len(response.GetRedriven()), page.NextPageToken; err != nil || page.NextPageToken == "" {
			return n, err
		}
	}
}

// schedules sets, lists and deletes a schedule for each order.
func schedules(a api) (listed int, _ error) {
	_, err := a.each(func(_ int, o order) (int, error) {
		_, err := ask(a, "Objects/SetSchedule", rpc.ObjectsClient.SetSchedule, &messages.SetScheduleRequest{Socket: "go.price", Name: o.ID, Cron: "0 9 1 1 *", Positional: []string{encode(o)}})
		return 1, err
	})
	for request, more := (&messages.ListSchedulesRequest{Socket: "go.price", Named: true}), true; more && err == nil; more = request.PageToken != "" {
		var page *messages.ListSchedulesResponse
		page, err = ask(a, "Objects/ListSchedules", rpc.ObjectsClient.ListSchedules, request)
		listed, request.PageToken = listed+len(page.GetSchedules()), page.GetNextPageToken()
	}
	if err == nil {
		_, err = a.each(func(_ int, o order) (int, error) {
			_, err := ask(a, "Objects/DeleteSchedule", rpc.ObjectsClient.DeleteSchedule, &messages.DeleteScheduleRequest{Socket: "go.price", Name: o.ID})
			return 1, err
		})
	}
	return listed, err
}

// period has a day for each order.
func (t *trial) period() (since, until time.Time) {
	since = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	return since, since.AddDate(0, 0, len(t.orders))
}

func backfill(a api) (int, error) {
	if _, err := ask(a, "Objects/SetSchedule", rpc.ObjectsClient.SetSchedule, &messages.SetScheduleRequest{Socket: "go.tick", Name: a.customer, Cron: daily}); err != nil {
		return 0, err
	}
	since, until := a.period()
	response, err := ask(a, "Objects/BackfillSchedule", rpc.ObjectsClient.BackfillSchedule,
		&messages.BackfillScheduleRequest{Socket: "go.tick", Name: a.customer, Since: since.UnixMicro(), Until: until.UnixMicro()})
	return int(response.GetCalls()), err
}

func erase(a api) (int, error) {
	response, err := ask(a, "Tasks/Erase", rpc.TasksClient.Erase, &messages.EraseRequest{Tag: a.tag(), Reason: "benchmark"})
	return int(response.GetCalls()), err
}
