package apps

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/google/uuid"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	backlogBytes    = 40_000_000 // more than a partition keeps in memory
	orderBatchBytes = 500_000    // about the limit of the Python client
)

// backlogLoads queue batches for a paused processor, and drain them.
func backlogLoads() []harness.BuildLoad {
	var loads []harness.BuildLoad
	for _, size := range []int{orderSize, 10 * orderSize} {
		var last string
		loads = append(loads, harness.BuildLoad{
			What: fmt.Sprintf("drain batches of %d KB", size/1000),
			Prepare: func(ctx context.Context, b harness.Build) (err error) {
				last, err = queueOrders(ctx, b.Network, size)
				return err
			},
			Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
				return rateOf(backlogBytes/size, func() error { return drainOrders(ctx, b.Network, last) })
			},
		})
	}
	return append(loads, harness.BuildLoad{What: "accept batches", Run: func(ctx context.Context, b harness.Build) (report.Figure, error) {
		return rateOf(backlogBytes/orderSize, func() error {
			_, err := queueOrders(ctx, b.Network, orderSize)
			return err
		})
	}})
}

// rateOf returns the rate of a function that handles a fixed number of calls.
func rateOf(calls int, run func() error) (report.Figure, error) {
	began := time.Now()
	err := run()
	return report.Figure{Done: int64(calls), PerSec: float64(calls) / time.Since(began).Seconds()}, err
}

// queueOrders pauses the processor, queues a backlog, and returns the ID of its last call.
func queueOrders(ctx context.Context, w *harness.Network, size int) (last string, err error) {
	if _, err := w.Clients[0].Control(ctx, "orders", "pause"); err != nil {
		return "", err
	}
	data := make([]string, orderBatchBytes/size)
	for range backlogBytes / orderBatchBytes {
		for i := range data {
			data[i] = harness.UniquePayload(size)
		}
		first, err := sendJSONBatch(ctx, w, data)
		if err != nil {
			return "", err
		}
		last = first.At(len(data) - 1).String()
	}
	return last, nil
}

// sendJSONBatch sends a batch as the Python client does.
func sendJSONBatch(ctx context.Context, w *harness.Network, data []string) (first messages.CallID, err error) {
	type object = map[string]any
	body, err := json.Marshal(object{"items": []object{{"batch": object{"socket": socketPrice, "id": uuid.Must(uuid.NewV7()), "data": data}}}})
	if err != nil {
		return first, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+w.Nodes[0].Address()+messagesconnect.TasksSendProcedure, bytes.NewReader(body))
	if err != nil {
		return first, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return first, err
	}
	defer response.Body.Close()
	if body, err = io.ReadAll(response.Body); err != nil {
		return first, err
	}
	var sent messages.SendResponse
	if protojson.Unmarshal(body, &sent) != nil || len(sent.Results) != 1 || sent.Results[0].Error != nil {
		return first, fmt.Errorf("send a batch: %s", body)
	}
	return messages.ParseCallID(sent.Results[0].Id)
}

func drainOrders(ctx context.Context, w *harness.Network, last string) error {
	if _, err := w.Clients[0].Control(ctx, "orders", "resume"); err != nil {
		return err
	}
	call, err := w.Clients[0].Result(ctx, last, harness.StartLimit)
	if err == nil && call.GetState() != "finished" {
		err = fmt.Errorf("call %s is %s: %v", last, call.GetState(), call.GetError())
	}
	return err
}
