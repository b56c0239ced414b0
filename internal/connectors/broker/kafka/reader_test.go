package kafka_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/elasticcode/flow/internal/connectors/broker"
	"github.com/elasticcode/flow/internal/connectors/broker/kafka"
)

// topic is a fake broker with the topic "t", and a source's stored position in it.
type topic struct {
	t         *testing.T
	address   string
	client    *kgo.Client
	admin     *kadm.Client
	start     string
	position  []byte
	previous  []byte
	startTime time.Time
	cluster   *kfake.Cluster
	missed    int64
}

func newTopic(t *testing.T) *topic {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	k := &topic{t: t, cluster: cluster, address: cluster.ListenAddrs()[0], start: "earliest"}
	k.client = k.producer()
	k.admin = kadm.NewClient(k.client)
	return k
}

func (k *topic) producer(options ...kgo.Opt) *kgo.Client {
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(k.address), kgo.DefaultProduceTopic("t"), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	k.ok(nil, err)
	k.t.Cleanup(c.Close)
	return c
}

func (k *topic) ok(_ any, err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *topic) send(c *kgo.Client, partition int32, values ...string) {
	k.t.Helper()
	for _, value := range values {
		k.ok(c.ProduceSync(k.t.Context(), &kgo.Record{Partition: partition, Value: []byte(value)}).First())
	}
}

func (k *topic) settings() broker.Settings {
	return broker.Settings{Type: "kafka", Variables: map[string]string{"URL": "kafka://" + k.address}}
}

func (k *topic) open() (broker.Reader, error) {
	r, err := kafka.Subscribe(k.t.Context(), k.settings(), broker.Subscription{Source: "s", Topic: "t", Start: k.start, Position: k.position, Previous: k.previous, StartTime: k.startTime})
	if err == nil {
		k.t.Cleanup(r.Close)
	}
	return r, err
}

// want reads with a new reader until the lag is 0, and checks the values.
func (k *topic) want(values ...string) broker.Reader {
	k.t.Helper()
	ctx, cancel := context.WithTimeout(k.t.Context(), time.Minute)
	defer cancel()
	r, err := k.open()
	k.ok(nil, err)
	var got []string
	for limit := 0; ; limit = 2 {
		batch, err := r.Fetch(ctx, broker.Request{Limit: limit})
		k.ok(nil, err)
		for _, m := range batch.Messages {
			got = append(got, string(m.Body))
		}
		k.position, k.missed = batch.Position(len(batch.Messages)), k.missed+batch.Missed
		lag, err := r.Lag(ctx)
		if k.ok(nil, err); lag.Total == 0 {
			break
		}
	}
	if !slices.Equal(got, values) {
		k.t.Fatalf("read %q, want %q", got, values)
	}
	return r
}

func (k *topic) wantReopen(r broker.Reader) {
	k.t.Helper()
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); { // the client caches metadata briefly
		if _, err := r.Lag(k.t.Context()); errors.Is(err, broker.ErrReopen) {
			return
		}
	}
	k.t.Fatal("the reader has not noticed the change")
}

func TestAPositionCanBeInsideABatch(t *testing.T) {
	k := newTopic(t)
	k.send(k.client, 0, "a", "b", "c")
	r, err := k.open()
	var batch broker.Batch
	for err == nil && len(batch.Messages) == 0 {
		batch, err = r.Fetch(t.Context(), broker.Request{Limit: 10})
	}
	k.ok(nil, err)
	k.position = batch.Position(1)
	k.want("b", "c")
	k.want()
}

func TestOnlyCommittedRecordsAreRead(t *testing.T) {
	k := newTopic(t)
	c := k.producer(kgo.TransactionalID("x"))
	for _, value := range []string{"aborted", "committed", "aborted"} {
		k.ok(nil, c.BeginTransaction())
		k.send(c, 0, value)
		k.ok(nil, c.EndTransaction(t.Context(), value == "committed"))
	}
	k.want("committed")
}

func TestNewPartitionsAreReadFromTheirStart(t *testing.T) {
	k := newTopic(t)
	k.send(k.client, 0, "old")
	k.start = "latest"
	r := k.want()
	k.ok(k.admin.CreatePartitions(t.Context(), 1, "t"))
	k.send(k.producer(), 1, "new")
	k.wantReopen(r)
	k.want("new")
}

func TestARecreatedTopicIsReadFromItsStart(t *testing.T) {
	k := newTopic(t)
	k.send(k.client, 0, "a")
	r := k.want("a")
	k.ok(k.admin.DeleteTopic(t.Context(), "t"))
	if _, err := k.open(); !errors.Is(err, broker.ErrNoTopic) {
		t.Errorf("without the topic: %v", err)
	}
	k.ok(k.admin.CreateTopic(t.Context(), 1, 1, nil, "t"))
	k.send(k.producer(), 0, "b", "c")
	k.wantReopen(r)
	k.want("b", "c")
}

func TestDeletedOffsetsAreMissed(t *testing.T) {
	k := newTopic(t)
	k.want()
	k.send(k.client, 0, "a", "b", "c")
	offsets := kadm.Offsets{}
	offsets.AddOffset("t", 0, 2, -1)
	k.ok(k.admin.DeleteRecords(t.Context(), offsets))
	if k.want("c"); k.missed != 2 {
		t.Errorf("%d offsets were missed, want 2", k.missed)
	}
}

func TestStartPositions(t *testing.T) {
	k := newTopic(t)
	for i, value := range []string{"a", "b", "c"} {
		k.ok(k.client.ProduceSync(t.Context(), &kgo.Record{Value: []byte(value), Timestamp: time.Date(2100, 1, 1+i, 0, 0, 0, 0, time.UTC)}).First())
	}
	k.start = "group:old"
	if _, err := k.open(); err == nil || !strings.Contains(err.Error(), "group old") {
		t.Errorf("a group without offsets: %v", err)
	}
	offsets := kadm.Offsets{}
	offsets.AddOffset("t", 0, 2, -1)
	k.ok(nil, k.admin.CommitAllOffsets(t.Context(), "old", offsets))
	k.want("c")
	k.start, k.position = "2100-01-02", nil
	k.want("b", "c")
}

func TestARestrictedConnectionCannotReachLoopback(t *testing.T) {
	s := newTopic(t).settings()
	s.Restricted = true
	if _, err := kafka.Connect(t.Context(), s); !errors.Is(err, broker.ErrForbidden) {
		t.Errorf("got %v", err)
	}
}

func TestARejectedRecordIsIdentified(t *testing.T) {
	k := newTopic(t)
	p, err := kafka.Connect(t.Context(), k.settings())
	k.ok(nil, err)
	defer p.Close()
	if n, err := p.Publish(t.Context(), "t", []broker.Outgoing{{}, {Body: make([]byte, 2<<20)}}); n != 1 || !errors.Is(err, broker.ErrRejected) {
		t.Errorf("%d records were confirmed: %v", n, err)
	}
	k.want("")
}

func TestAnInvalidStartKeepsThePosition(t *testing.T) {
	k := newTopic(t)
	k.send(k.client, 0, "old")
	k.want("old")
	for _, k.start = range []string{"group:typo", "2026-13-01"} {
		k.send(k.client, 0, k.start)
		k.previous, k.position = k.position, nil
		if lag, err := k.want(k.start).Lag(t.Context()); err != nil || !strings.Contains(lag.Warning, "not moved") {
			t.Errorf("the warning is %q: %v", lag.Warning, err)
		}
	}
}

func (k *topic) sendAt(at time.Time, value string) {
	k.ok(k.client.ProduceSync(k.t.Context(), &kgo.Record{Value: []byte(value), Timestamp: at}).First())
}

func TestLatestMeansTheTimeOfTheRequest(t *testing.T) {
	k := newTopic(t)
	k.start, k.startTime = "latest", time.Now().Add(-time.Hour)
	k.sendAt(k.startTime.Add(-time.Second), "before")
	k.sendAt(k.startTime.Add(time.Second), "after")
	k.want("after")

	k.sendAt(time.Now().Add(24*time.Hour), "from a wrong clock")
	k.startTime, k.position = time.Now(), nil
	k.want()
}

// The fake cannot lose records, so the position claims that more were read.
func TestReusedOffsetsAreRead(t *testing.T) {
	for name, edits := range map[string][]string{
		"truncated":                    {`"offsets":{"0":1}`, `"offsets":{"0":3}`},
		"restored":                     {`"offsets":{"0":1},"epochs":{"0":0}`, `"offsets":{"0":3},"epochs":{"0":9}`},
		"restored with the same epoch": {`"offsets":{"0":1},"epochs":{"0":0}`, `"offsets":{"0":9},"epochs":{"0":1}`},
		"of an earlier release":        {`"epochs"`, `"unknown"`},
	} {
		t.Run(name, func(t *testing.T) {
			k := newTopic(t)
			k.sendAt(time.Now().Add(-time.Hour), "a")
			if k.want("a"); !bytes.Contains(k.position, []byte(edits[0])) {
				t.Fatalf("the position is %s", k.position)
			}
			k.position = bytes.Replace(k.position, []byte(edits[0]), []byte(edits[1]), 1)
			k.cluster.ShufflePartitionLeaders()
			k.send(k.client, 0, "b", "c", "d")
			k.want("b", "c", "d")
			k.cluster.ShufflePartitionLeaders()
			k.want()
		})
	}
}

func TestSeedsThatDoNotRespondAreSkipped(t *testing.T) {
	k := newTopic(t)
	k.send(k.client, 0, "a")
	frozen, err := net.Listen("tcp", "127.0.0.1:0")
	k.ok(nil, err)
	defer frozen.Close()
	k.address = strings.Repeat(frozen.Addr().String()+",", 8) + k.address // in turn, they would outlast want
	k.want("a")
}
