package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// kafkaBatch is the size of the baseline's batches, which is also the largest batch of a source.
const kafkaBatch = 1000

// kafkaSource compares a Kafka source with SubmitBatch. Each makes a fifth of the -buffered calls to
// the echo socket, and is timed until they have completed. The target is 60% of the baseline's rate.
// The broker is franz-go's imitation, in this process.
func kafkaSource(ctx context.Context, o options, dir string, r *Report) error {
	if !o.wants("Kafka source") {
		return nil
	}
	batches := max(1, o.buffered/5/kafkaBatch)
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(8, "bench"))
	if err != nil {
		return err
	}
	defer cluster.Close()
	if err := fillTopic(ctx, cluster.ListenAddrs()[0], batches); err != nil {
		return err
	}
	w, err := startNetwork(ctx, o, filepath.Join(dir, "kafka"), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	connection := &messages.Processor{Gitrepo: "builtin:kafka", Env: []string{"URL=kafka://" + cluster.ListenAddrs()[0]}}
	if err := w.createSocket(ctx, "events", "publish", connection); err != nil {
		return err
	}
	var rates [2]float64
	for i, load := range []struct {
		what string
		send func(context.Context, int) error
	}{{"SubmitBatch", w.submitBatches}, {"Kafka source", w.readTopic}} {
		began := time.Now()
		if err := errors.Join(load.send(ctx, batches), w.awaitEchoes(ctx)); err != nil {
			return fmt.Errorf("measure %s: %w", load.what, err)
		}
		rates[i] = float64(batches*kafkaBatch) / time.Since(began).Seconds()
		r.addResource(1, load.what+", echo", rates[i], "calls/s")
	}
	addRatio(r, "rate of a Kafka source / SubmitBatch", rates[1], rates[0])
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
			records[j] = kgo.KeyStringRecord(fmt.Sprint(j), payload)
		}
		err = producer.ProduceSync(ctx, records...).FirstErr()
	}
	return err
}

func (w *network) submitBatches(ctx context.Context, batches int) (err error) {
	data := slices.Repeat([]string{payload}, kafkaBatch)
	for i := 0; i < batches && err == nil; i++ {
		_, err = w.clients[0].SubmitBatch(ctx, &messages.SubmitBatchRequest{Socket: socketEcho, Data: data})
	}
	return err
}

func (w *network) readTopic(ctx context.Context, batches int) error {
	source := &messages.Object_Source{Source: &messages.Source{From: "events/bench", To: socketEcho}}
	if _, err := w.clients[0].Create(ctx, &messages.Object{Kind: messages.Kind_KIND_SOURCE, Name: "bench", Spec: source}); err != nil {
		return err
	}
	return chaos.Until(ctx, "the source to read the topic", func() bool {
		found, err := w.clients[0].Get(ctx, messages.Kind_KIND_SOURCE, "bench")
		return err == nil && found.Object.GetSource().GetReport().GetCounts().GetCalls() == int64(batches*kafkaBatch)
	})
}

func (w *network) awaitEchoes(ctx context.Context) error {
	return chaos.Until(ctx, "the calls to complete", func() bool {
		found, err := w.clients[0].Get(ctx, messages.Kind_KIND_SOCKET, socketEcho)
		return err == nil && found.Held == 0
	})
}
