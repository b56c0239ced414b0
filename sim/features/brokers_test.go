//go:build e2e

package features

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"
	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// workload returns numbered messages for some actors, and the logs that they must produce.
func workload(n, actors int) (keys []string, want map[string][]string) {
	want = map[string][]string{}
	for i := range n {
		key := fmt.Sprint("actor", i%actors)
		keys, want[key] = append(keys, key), append(want[key], fmt.Sprint(i))
	}
	return keys, want
}

// disturb kills and freezes the node that reads a source, in turns, each time that the source has made
// another share of its calls. A frozen node is thawed once another one has taken over.
func (l *sourceLab) disturb(source string, calls, faults int) {
	for i := range faults {
		l.fault(source, calls, faults, i)
	}
}

// fault causes the i-th fault of disturb.
func (l *sourceLab) fault(source string, calls, faults, i int) {
	var r *messages.SourceReport
	l.until("the source to advance", func() bool {
		r = l.report(source)
		return r.GetNode() != "" && r.Counts.GetCalls() > int64(calls*i/(faults+1))
	})
	node := l.w.Nodes[slices.IndexFunc(l.w.Nodes, func(n *chaos.Node) bool { return n.Name == r.Node })]
	l.t.Logf("fault %d hits %s after %d of %d calls", i+1, node.Name, r.Counts.Calls, calls)
	if i%2 == 0 {
		node.Kill()
	} else {
		node.Signal(syscall.SIGSTOP)
	}
	others := slices.DeleteFunc(l.w.Addresses(), func(address string) bool { return address == node.Address() })
	witness := &sourceLab{l.t, l.w, must(client.New(client.Options{Addresses: others}))}
	l.until("another node to read", func() bool {
		now := witness.report(source)
		return now.GetNode() != "" && now.Node != node.Name && now.State != messages.SourceStarting
	})
	witness.c.Close()
	if i%2 == 0 {
		chaos.StartNodes(l.t, node)
	} else {
		node.Signal(syscall.SIGCONT)
	}
	l.until("the node to return", func() bool { report, ready := node.Ready(); return ready && report.LossesTolerated == 1 })
}

// background runs work until the returned function is called, which waits for it.
func background(t *testing.T, work func()) (wait func()) {
	var running sync.WaitGroup
	running.Go(work)
	t.Cleanup(running.Wait)
	return running.Wait
}

type restartable interface {
	kill()
	start()
}

// publishAcrossRestart publishes numbers through a connection, and exports the calls through it too. It
// restarts the broker in between, and returns what the topics "out" and "audit" must contain.
func (l *sourceLab) publishAcrossRestart(connection, source string, server restartable) (bodies, ids map[string]bool) {
	socket := connection + ".publish"
	l.cli("update", "socket", socket, "--retries", "100", "--retry-delay", "100ms")
	l.cli("add", "sink", "audit", "--to", "connection:"+connection+"/audit", "-s", socket)
	bodies, ids = map[string]bool{}, map[string]bool{}
	count := chaos.Sized(60, 200)
	for i := range count {
		if i == count/2 {
			server.kill()
		}
		sent, err := l.c.Submit(l.t.Context(), &messages.RunRequest{Socket: socket, Positional: []string{fmt.Sprint(i), `"out"`}})
		if err != nil {
			l.t.Fatal(err)
		}
		bodies[fmt.Sprint(i)], ids[sent.Id] = true, true
	}
	l.await(source, messages.SourceFailing, "connection refused")
	l.cli("proc", "pause", connection) // or the retry delays would double for as long as the broker takes to start
	server.start()
	l.cli("proc", "resume", connection)
	l.await(source, messages.SourceRunning, "")
	return bodies, ids
}

// recordID returns the ID in a sink's record.
func recordID(text []byte) string {
	var record struct{ ID string }
	_ = json.Unmarshal(text, &record)
	return record.ID
}

func createTopics(t *testing.T, l *sourceLab, c *kgo.Client, topics ...string) {
	for _, topic := range topics {
		l.until("Kafka to create "+topic, func() bool {
			_, err := kadm.NewClient(c).CreateTopic(t.Context(), 8, 1, nil, topic)
			return err == nil
		})
	}
}

func TestRealKafka(t *testing.T) {
	t.Parallel()
	l := newSourceLab(t, 3)
	server := l.startKafka()
	producer := kafkaClient(t, server.address(0))
	createTopics(t, l, producer, "out", "audit")
	l.secret("add", "ca", server.ca)
	l.secret("add", "password", "wrong")
	l.cli("spawn", "-g", "builtin:kafka", "-n", "events", "--env", "URL=kafka://"+server.address(1), "--env", "TLS=true", "--env", "SASL=scram-sha-512",
		"--env", "USERNAME=flow", "--secret", "PASSWORD=password,CA=ca")
	l.cli("add", "source", "orders", "--from", "events/orders", "--to", "inbox.Log.add")
	l.await("orders", messages.SourceFailing, "SASL_AUTHENTICATION_FAILED")
	l.secret("update", "password", brokerPassword)
	l.await("orders", messages.SourceFailing, "topic orders does not exist")
	createTopics(t, l, producer, "orders")

	keys, want := workload(chaos.Sized(3000, 100_000), chaos.Sized(100, 1000))
	records := []*kgo.Record{record("orders", keys[0], "{"), record("orders", keys[0], "")}
	for i, key := range keys {
		records = append(records, record("orders", key, fmt.Sprint(i)))
	}
	// Each fault has its own share of the records, so that the source cannot finish before the last one.
	faults := chaos.Sized(2, 6)
	share := len(records) / (faults + 1)
	for i := range faults {
		sent := background(t, func() {
			for batch := range slices.Chunk(records[i*share:(i+1)*share], share/20) {
				if err := producer.ProduceSync(t.Context(), batch...).FirstErr(); err != nil {
					t.Error(err)
				}
				time.Sleep(100 * time.Millisecond) // spreads the records over the fault
			}
		})
		l.fault("orders", len(keys), faults, i)
		sent()
	}
	produce(t, producer, records[faults*share:]...)
	l.drained("orders", len(keys), 2)
	l.wantLogs(want)
	l.until("the consumer group to have the offsets", func() bool {
		committed, _ := kadm.NewClient(producer).FetchOffsets(t.Context(), "flow-orders")
		var sum int64
		committed.Each(func(o kadm.OffsetResponse) { sum += o.At })
		return sum == int64(len(records))
	})

	bodies, ids := l.publishAcrossRestart("events", "orders", server)
	consume(t, server.address(0), "out", func(r *kgo.Record) bool { delete(bodies, string(r.Value)); return len(bodies) == 0 })
	consume(t, server.address(0), "audit", func(r *kgo.Record) bool { delete(ids, recordID(r.Value)); return len(ids) == 0 })
	l.drained("orders", len(keys), 2)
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
		createTopics(t, l, producer, topic)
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

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func rabbitChannel(t *testing.T, server *brokerServer) *amqp.Channel {
	conn := must(amqp.Dial("amqp://flow:" + brokerPassword + "@" + server.address(0)))
	t.Cleanup(func() { conn.Close() })
	return must(conn.Channel())
}

func TestRealRabbitMQ(t *testing.T) {
	t.Parallel()
	l := newSourceLab(t, 3)
	server := l.startRabbitMQ()
	l.secret("add", "ca", server.ca)
	l.cli("add", "source", "jobs", "--broker", "amqps://flow:wrong@"+server.address(1)+"//", "--from", "jobs", "--to", "inbox.Log.add")
	l.await("jobs", messages.SourceFailing, "certificate")
	l.cli("update", "processor", "jobs-broker", "--secret", "PASSWORD=jobs-broker,CA=ca")
	l.await("jobs", messages.SourceFailing, "username or password not allowed")
	l.until("the check to report the password", func() bool {
		return strings.Contains(chaos.TryCLI(t, l.w, l.address(), "", "check", "jobs-broker").Stdout, "username or password not allowed")
	})
	l.secret("update", "jobs-broker", brokerPassword)
	l.await("jobs", messages.SourceFailing, "queue jobs does not exist")
	l.until("the check to pass", func() bool { return chaos.TryCLI(t, l.w, l.address(), "", "check", "jobs-broker").Code == 0 })

	channel := rabbitChannel(t, server)
	for _, queue := range []string{"jobs", "plain", "out", "audit"} {
		must(channel.QueueDeclare(queue, true, false, false, false, amqp.Table{"x-single-active-consumer": queue == "jobs"}))
	}
	send := func(exchange, key, id, body string) {
		must(0, channel.Publish(exchange, key, false, false, amqp.Publishing{MessageId: id, Body: []byte(body), DeliveryMode: amqp.Persistent}))
	}
	must(0, channel.QueueBind("jobs", "#", "amq.topic", false, nil))
	l.cli("add", "source", "plain", "--from", "jobs-broker/plain", "--to", "inbox.Log.add")
	keys, want := workload(chaos.Sized(1500, 10_000), 100)
	for i, body := range []string{"{", "", `"` + strings.Repeat("x", 65<<20) + `"`} {
		send("amq.topic", keys[0], fmt.Sprint("invalid", i), body)
	}
	l.letter("the body is too large")
	sent := background(t, func() {
		for i, key := range keys {
			send("amq.topic", key, fmt.Sprint(i), fmt.Sprint(i))
			if i%10 == 0 {
				send("amq.topic", key, fmt.Sprint(i), fmt.Sprint(i)) // a producer's retry
				send("", "plain", "", fmt.Sprint(i))
			}
			time.Sleep(chaos.Sized(4*time.Millisecond, 2*time.Millisecond)) // spreads the messages over the faults
		}
	})
	l.disturb("jobs", len(keys), chaos.Sized(2, 4))
	sent()
	l.drained("jobs", len(keys), 3)
	l.wantLogs(want)
	l.until("each message without an ID to have a call", func() bool { return len(slices.Compact(slices.Sorted(slices.Values(l.log("plain"))))) == len(keys)/10 })
	if counts := l.counts("plain"); counts.Calls-int64(len(keys)/10) > counts.PossibleDuplicates {
		t.Errorf("not all repeated messages were counted: %v", counts)
	}

	// A full target takes the messages that are on their way, and the others stay in the queue.
	l.cli("update", "queue", "inbox", "--max-length", "10")
	l.cli("proc", "pause", "inbox")
	for i := range 1000 {
		send("amq.topic", "full", fmt.Sprint("full", i), fmt.Sprint(i))
		want["full"] = append(want["full"], fmt.Sprint(i))
	}
	l.await("jobs", messages.SourceWaiting, "too many waiting calls")
	l.until("each message to be stored or ready", func() bool {
		r := l.report("jobs")
		return r.GetLag() > 0 && r.GetLag()+r.Counts.Calls == int64(len(keys)+1000)
	})
	l.cli("proc", "resume", "inbox")
	l.drained("jobs", len(keys)+1000, 3)
	l.wantLogs(want)

	l.refused("no queue for the message", "run", "jobs-broker.publish", "1", "topic=nowhere")
	l.refused("exchange:nowhere does not exist", "run", "jobs-broker.publish", "1", "topic=exchange:nowhere")
	bodies, ids := l.publishAcrossRestart("jobs-broker", "jobs", server)
	channel = rabbitChannel(t, server)
	l.until("all published messages to arrive", func() bool {
		for _, queue := range []string{"out", "audit"} {
			for d, ok, _ := channel.Get(queue, true); ok; d, ok, _ = channel.Get(queue, true) {
				delete(bodies, string(d.Body))
				delete(ids, recordID(d.Body))
			}
		}
		return len(bodies)+len(ids) == 0
	})
}

func TestRealSQS(t *testing.T) {
	t.Parallel()
	l := newSourceLab(t, 3)
	server := l.startMoto()
	endpoint := "http://" + server.address
	api := sqs.New(sqs.Options{Region: "us-east-1", BaseEndpoint: &endpoint, Credentials: credentials.NewStaticCredentialsProvider("test", "test", "")})
	l.cli("spawn", "-g", "builtin:sqs", "-n", "aws", "--env", "ENDPOINT="+endpoint, "--env", "ACCESS_KEY_ID=test", "--env", "SECRET_ACCESS_KEY=test")
	l.cli("check", "aws")
	l.cli("add", "source", "jobs", "--from", "aws/jobs.fifo", "--to", "inbox.Log.add")
	l.await("jobs", messages.SourceFailing, "queue jobs.fifo does not exist")
	queue := must(api.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("jobs.fifo"), Attributes: map[string]string{"FifoQueue": "true"}})).QueueUrl

	keys, want := workload(chaos.Sized(300, 10_000), 50)
	sent := background(t, func() {
		for i := 0; i < len(keys) && t.Context().Err() == nil; i += 10 {
			batch := &sqs.SendMessageBatchInput{QueueUrl: queue}
			for j, key := range keys[i : i+10] {
				n := aws.String(fmt.Sprint(i + j))
				batch.Entries = append(batch.Entries, types.SendMessageBatchRequestEntry{Id: n, MessageBody: n, MessageDeduplicationId: n, MessageGroupId: &key})
			}
			if _, err := api.SendMessageBatch(t.Context(), batch); err != nil {
				t.Error(err)
			}
			// moto slows down with the length of its queue.
			for i%100 == 0 && t.Context().Err() == nil && l.report("jobs").GetCounts().GetCalls() < int64(i-200) {
				time.Sleep(20 * time.Millisecond)
			}
		}
	})
	l.disturb("jobs", len(keys), chaos.Sized(2, 4))
	sent()
	l.cli("run", "aws.publish", "{", "topic=jobs.fifo", "key=published")
	l.cli("run", "aws.publish", "7", "topic=jobs.fifo", "key=published", `headers={"a": "b"}`)
	l.drained("jobs", len(keys)+1, 1)
	l.idle("inbox.Log.add")
	// Unlike SQS, moto can redeliver the messages of a group out of order.
	for key, entries := range want {
		if got := l.log(key); !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(entries))) {
			t.Fatalf("actor %s has the entries %v, want %v", key, got, entries)
		}
	}
	l.wantLogs(map[string][]string{"published": {"7"}})

	out := must(api.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("out")})).QueueUrl
	audit := must(api.CreateQueue(t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("audit")})).QueueUrl
	bodies, ids := l.publishAcrossRestart("aws", "jobs", server)
	l.until("all published messages to arrive", func() bool {
		for _, url := range []*string{out, audit} {
			for _, m := range must(api.ReceiveMessage(t.Context(), &sqs.ReceiveMessageInput{QueueUrl: url, MaxNumberOfMessages: 10, VisibilityTimeout: 3600})).Messages {
				delete(bodies, *m.Body)
				delete(ids, recordID([]byte(*m.Body)))
			}
		}
		return len(bodies)+len(ids) == 0
	})
}

func TestRealOutbox(t *testing.T) {
	t.Parallel()
	l := newSourceLab(t, 3)
	dsn := l.database()
	session(t, dsn)(outboxTable(t))
	l.cli("add", "source", "outbox", "--from", "db/flow_outbox", "--to", "inbox.*")
	transactions := chaos.Sized(100, 1000)
	writers := exec.CommandContext(t.Context(), chaos.Installed(t, "python/bin/python"), "testdata/outbox_writers.py", dsn, fmt.Sprint(transactions))
	writers.Env, writers.Stderr = append(os.Environ(), "PYTHONPATH=../../sdk/python", "FLOW_API="+l.address()), os.Stderr
	var want map[string][]string
	written := background(t, func() {
		if out, err := writers.Output(); err != nil || json.Unmarshal(out, &want) != nil {
			t.Errorf("the writers failed: %v\n%s", err, out)
		}
	})
	l.disturb("outbox", 8*transactions, chaos.Sized(2, 4))
	written()
	if len(want) != 8 {
		t.Fatalf("%d writers have reported", len(want))
	}
	l.until("the table to be empty", func() bool { r := l.report("outbox"); return r != nil && r.Lag != nil && *r.Lag == 0 })
	l.wantLogs(want)
}
