//go:build e2e

package features

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

type realKafka struct {
	*brokerServer
	c        *contract
	producer *kgo.Client
}

func openKafka(c *contract) {
	server := c.startKafka()
	c.broker, c.load = &realKafka{server, c, kafkaClient(c.t, server.address(0))}, chaos.Sized(3000, 100_000)
	c.secret("add", "ca", server.ca)
	c.secret("add", "password", "wrong")
	c.cli("spawn", "-g", "builtin:kafka", "-n", "broker", "-w", "1", "--env", "URL=kafka://"+server.address(1), "--env", "TLS=true", "--env", "SASL=scram-sha-512",
		"--env", "USERNAME=flow", "--env", "TOPIC=out", "--secret", "PASSWORD=password,CA=ca")
	c.cli("add", "source", "in", "--from", "broker/in", "--to", "inbox.Log.add")
	c.await("in", messages.SourceFailing, "SASL_AUTHENTICATION_FAILED")
	c.secret("update", "password", brokerPassword)
}

func createTopic(l *sourceLab, c *kgo.Client, topic string, partitions int32) {
	l.until("Kafka to create "+topic, func() bool {
		_, err := kadm.NewClient(c).CreateTopic(l.t.Context(), partitions, 1, nil, topic)
		return err == nil
	})
}

func (k *realKafka) reconnect() {
	k.producer.Close()
	k.producer = kafkaClient(k.c.t, k.address(0), kgo.UnknownTopicRetries(-1))
}

func (k *realKafka) create(topic string) { createTopic(k.l, k.producer, topic, 4) }

func (k *realKafka) remove(topic string) {
	must(kadm.NewClient(k.producer).DeleteTopic(k.c.t.Context(), topic))
	k.l.until("Kafka to delete "+topic, func() bool {
		k.reconnect() // the client caches topics
		return !must(kadm.NewClient(k.producer).ListTopics(k.c.t.Context())).Has(topic)
	})
}

func (k *realKafka) send(topic string, all ...testMessage) {
	records := make([]*kgo.Record, len(all))
	for i, m := range all {
		records[i] = record(topic, m.key, m.body)
		records[i].Headers = []kgo.RecordHeader{{Key: "h", Value: []byte(m.header)}}
	}
	produce(k.c.t, k.producer, records...)
}

func (k *realKafka) sendBad() int {
	k.send("in", testMessage{key: "actor0", body: "{"}, testMessage{key: "actor0"}, testMessage{body: "1"})
	return 3
}

func (k *realKafka) receive(topic string, enough func(testMessage) bool) {
	consume(k.c.t, k.address(0), topic, func(r *kgo.Record) bool {
		return enough(testMessage{string(r.Key), string(r.Headers[len(r.Headers)-1].Value), string(r.Value)})
	})
}

func (k *realKafka) sendNumbers(topic string, from, to int) {
	for i := from; i < to; i++ {
		k.send(topic, testMessage{key: topic, body: fmt.Sprint(i)})
		k.c.want[topic] = append(k.c.want[topic], fmt.Sprint(i))
	}
}

// kill also loses the end of a log that a source has read, as a power loss would.
func (k *realKafka) kill() {
	createTopic(k.l, k.producer, "lossy", 1)
	k.sendNumbers("lossy", 0, 5)
	log := filepath.Join(k.dir, "data", "lossy-0", "00000000000000000000.log")
	flushed := must(os.Stat(log)).Size()
	k.sendNumbers("lossy", 5, 10)
	k.c.cli("add", "source", "lossy", "--from", "broker/lossy", "--to", "inbox.Log.add")
	k.c.drained("lossy", 10, 0)
	k.c.cli("update", "source", "lossy", "--pause")
	k.brokerServer.kill()
	must(0, os.Truncate(log, flushed))
}

func (k *realKafka) start() {
	k.brokerServer.start()
	k.reconnect()
	k.sendNumbers("lossy", 100, 108)
	k.c.cli("update", "source", "lossy", "--resume")
}

func (k *realKafka) particulars() {
	c := k.c
	c.cli("run", "broker.publish", "null", "key=deleted", "tombstone=true")
	consume(c.t, k.address(0), "out", func(r *kgo.Record) bool { return string(r.Key) == "deleted" && r.Value == nil })

	must(0, c.python("-c", `from elasticcode import Socket; Socket("broker.publish")(b"\xff" * 100_000, key=b"stored blob")`).Run())
	k.receive("out", func(m testMessage) bool { return m.key == "stored blob" && m.body == strings.Repeat("\xff", 100_000) })

	c.cli("update", "source", "in", "--start", "group:typo")
	c.send(5)
	c.await("in", messages.SourceRunning, "was not moved: consumer group typo has no offsets")
	c.until("the consumer group to have the offsets", func() bool {
		committed, _ := kadm.NewClient(k.producer).FetchOffsets(c.t.Context(), "flow-lossy")
		return committed["lossy"][0].At == 13
	})
}

// A source leaves the messages that it has no room for in Kafka, so they take none of the node's memory.
func TestRealKafkaBacklogTakesNoMemory(t *testing.T) {
	chaos.Long(t)
	var server *brokerServer
	memory := map[int]int64{}
	for _, n := range []int{100_000, 1_000_000} {
		l, topic := newSourceLab(t, 1), fmt.Sprint("backlog", n)
		if server == nil {
			server = l.startKafka()
		}
		producer := kafkaClient(t, server.address(0))
		createTopic(l, producer, topic, 8)
		for done := 0; done < n; done += 10_000 {
			var records []*kgo.Record
			for i := range 10_000 {
				records = append(records, record(topic, fmt.Sprint(i), fmt.Sprintf(`{"order": %d, "note": "%064x"}`, done+i, uint64(done+i)*0x9e3779b97f4a7c15)))
			}
			produce(t, producer, records...)
		}
		l.cli("proc", "pause", "inbox")
		l.cli("add", "source", topic, "--broker", "kafka://"+server.address(0), "--from", topic, "--to", "inbox.take")
		l.await(topic, messages.SourceWaiting, "too many waiting calls")
		l.until("the lag to be measured", func() bool { r := l.report(topic); return r.GetLag()+r.GetCounts().GetCalls() == int64(n) })
		memory[n] = chaos.ResidentBytes(t, l.w.Nodes[0].PID())
		t.Logf("%d messages: %d calls, %d MiB", n, l.report(topic).Counts.Calls, memory[n]>>20)
	}
	if memory[1_000_000] > memory[100_000]*120/100 {
		t.Errorf("the node's memory grows with the backlog: %v", memory)
	}
}
