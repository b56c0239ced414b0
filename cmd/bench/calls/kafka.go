package calls

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// kafkaBatch is the size of the baseline's batches, which is also the largest batch of a source.
const kafkaBatch = 1000

// KafkaSource compares a Kafka source with SubmitBatch. Each makes a fifth of the -buffered calls to
// the echo socket, and is timed until they have completed. The target is 60% of the baseline's rate.
// The broker is franz-go's imitation, in this process.
func KafkaSource(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Wants("Kafka source") {
		return nil
	}
	batches := max(1, o.Buffered/5/kafkaBatch)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(8, "bench"))
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := fillTopic(ctx, cluster.ListenAddrs()[0], batches); err != nil {
		return err
	}
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, "kafka"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	connection := &messages.Processor{Gitrepo: "builtin:kafka", Env: []string{"URL=kafka://" + cluster.ListenAddrs()[0]}}
	if err := w.CreateSocket(ctx, "events", "publish", connection); err != nil {
		return err
	}
	var rates [2]float64
	for i, load := range []struct {
		what string
		send func(context.Context, *harness.Network, int) error
	}{{"SubmitBatch", submitBatches}, {"Kafka source", readTopic}} {
		began := time.Now()
		if err := errors.Join(load.send(ctx, w, batches), awaitEchoes(ctx, w)); err != nil {
			return fmt.Errorf("measure %s: %w", load.what, err)
		}
		rates[i] = float64(batches*kafkaBatch) / time.Since(began).Seconds()
		r.AddResource(1, load.what+", echo", rates[i], "calls/s")
	}
	r.AddRatio("rate of a Kafka source / SubmitBatch", rates[1], rates[0])
	return nil
}

func fillTopic(ctx context.Context, address string, batches int) error {
	producer, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic("bench"))
	if err != nil {
		return err
	}
	defer producer.Close()
	for i := 0; i < batches && err == nil; i++ {
		records := make([]*kgo.Record, kafkaBatch)
		for j := range records {
			records[j] = kgo.KeyStringRecord(fmt.Sprint(j), harness.Payload)
		}
		err = producer.ProduceSync(ctx, records...).FirstErr()
	}
	return err
}

func submitBatches(ctx context.Context, w *harness.Network, batches int) (err error) {
	data := slices.Repeat([]string{harness.Payload}, kafkaBatch)
	for i := 0; i < batches && err == nil; i++ {
		_, err = w.Clients[0].SubmitBatch(ctx, &messages.SubmitBatchRequest{Socket: harness.SocketEcho, Data: data})
	}
	return err
}

func readTopic(ctx context.Context, w *harness.Network, batches int) error {
	source := &messages.Object_Source{Source: &messages.Source{From: "events/bench", To: harness.SocketEcho}}
	if _, err := w.Clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOURCE, Name: "bench", Spec: source}); err != nil {
		return err
	}
	return chaos.Until(ctx, "the source to read the topic", func() bool {
		found, err := w.Clients[0].Get(ctx, messages.Kind_KIND_SOURCE, "bench")
		return err == nil && found.Object.GetSource().GetReport().GetCounts().GetCalls() == int64(batches*kafkaBatch)
	})
}

func awaitEchoes(ctx context.Context, w *harness.Network) error {
	return chaos.Until(ctx, "the calls to complete", func() bool {
		found, err := w.Clients[0].Get(ctx, messages.Kind_KIND_SOCKET, harness.SocketEcho)
		return err == nil && found.Held == 0
	})
}
