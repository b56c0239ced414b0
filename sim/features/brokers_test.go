//go:build e2e

package features

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// TestRealBrokersKeepTheContract runs the same steps against every kind of source. After each step, every
// message that was sent must be exactly one call or one dead letter.
func TestRealBrokersKeepTheContract(t *testing.T) {
	for name, open := range map[string]func(*contract){"kafka": openKafka, "rabbitmq": openRabbitMQ, "sqs": openSQS, "outbox": openOutbox} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := &contract{sourceLab: newSourceLab(t, 3), want: map[string][]string{}}
			open(c)
			for _, step := range []struct {
				name string
				run  func()
			}{
				{"missing topic", c.missingTopic}, {"bad messages", c.badMessages}, {"binary data", c.binaryData}, {"pause", c.pause},
				{"recreated topic", c.recreatedTopic}, {"restart", c.restart}, {"particulars", c.broker.particulars}, {"failover", c.failover},
			} {
				t.Log(step.name)
				step.run()
				c.verify()
			}
		})
	}
}

// testMessage is a message with one header, whose name is "h".
type testMessage struct{ key, header, body string }

// testBroker accesses a server with its own client. Flow has the connection "broker" to it, and the source
// "in" from its topic "in" to inbox.Log.add.
type testBroker interface {
	kill()
	start()
	create(topic string)
	remove(topic string)
	send(topic string, all ...testMessage)
	// sendBad sends messages to "in" that must become dead letters, and returns their number.
	sendBad() int
	// particulars checks what only this broker has.
	particulars()
}

// testConsumer is a broker to which a connection can publish. An outbox is written by its clients instead.
type testConsumer interface {
	// receive reads a topic until enough reports true.
	receive(topic string, enough func(testMessage) bool)
}

type contract struct {
	*sourceLab
	broker    testBroker
	load      int                   // messages of the failover step
	textOnly  bool                  // keys and bodies cannot be binary
	reorders  bool                  // a failover can change the order
	otherLoad func() (check func()) // starts more work for the failover step; may be nil

	want           map[string][]string // the actors' logs
	calls, letters int
}

func (c *contract) expect(actor, entry string) {
	c.want[actor] = append(c.want[actor], entry)
	c.calls++
}

// send sends n more numbers to some actors.
func (c *contract) send(n int) {
	all := make([]testMessage, n)
	for i := range all {
		all[i] = testMessage{fmt.Sprint("actor", c.calls%max(2, n/10)), "v", fmt.Sprint(c.calls)}
		c.expect(all[i].key, all[i].body)
	}
	c.broker.send("in", all...)
}

func (c *contract) verify() {
	c.t.Helper()
	if r := c.drained("in", c.calls, c.letters); r.Counts.Missed != 0 {
		c.t.Fatalf("the source has missed messages: %v", r)
	}
	c.wantLogs(c.want)
}

func (c *contract) missingTopic() {
	c.await("in", messages.SourceFailing, "does not exist")
	for _, topic := range []string{"in", "out", "audit"} {
		c.broker.create(topic)
	}
	c.send(5)
}

func (c *contract) badMessages() {
	c.send(5)
	c.letters += c.broker.sendBad()
	c.send(5)
}

func inBase64(data string) string { return base64.StdEncoding.EncodeToString([]byte(data)) }

// inlineBlob returns bytes as the SDKs send them.
func inlineBlob(data string) string {
	return fmt.Sprintf(`{"$flow.blob":"data:application/octet-stream;base64,%s","type":"application/octet-stream","size":%d}`, inBase64(data), len(data))
}

// publish publishes a message to "out", and checks that it arrives unchanged.
func (c *contract) publish(m testMessage) {
	c.t.Helper()
	if consumer, ok := c.broker.(testConsumer); ok {
		c.cli("task", "run", "--socket", "broker.publish", "--data", fmt.Sprintf(`{"value": %s, "key": %s, "headers": {"h": %s}}`, inlineBlob(m.body), inlineBlob(m.key), inlineBlob(m.header)))
		consumer.receive("out", func(got testMessage) bool { return got == m })
	}
}

// wantEntry waits until an actor's only entry contains some texts.
func (c *contract) wantEntry(actor string, texts ...string) {
	c.t.Helper()
	var entries []string
	c.until("an entry of actor "+actor, func() bool { entries = c.log(actor); return len(entries) > 0 })
	for _, text := range texts {
		if len(entries) != 1 || !strings.Contains(entries[0], text) {
			c.t.Errorf("actor %s has the entries %.1000s, want one with %.100s", actor, entries, text)
		}
	}
}

func (c *contract) binaryData() {
	m := testMessage{"\x00\xc8", "\x00\xc9", "\x00\xff"}
	if _, ok := c.broker.(testConsumer); !ok {
		c.broker.send("in", testMessage{key: "bytes", body: inlineBlob(m.body)})
		c.expect("bytes", inlineBlob(m.body))
		return
	}
	actor, want := "base64:AMg=", []string{`"key_base64":"AMg="`, `"body_base64":"AP8="`}
	if c.textOnly {
		c.refused("only text", "task", "run", "--socket", "broker.publish", "--data", "["+inlineBlob(m.body)+"]")
		m.key, m.body, actor, want = "text", "<&>", "text", []string{`"key":"text"`, `"body":"<&>"`}
	} else {
		c.broker.send("in", testMessage{"\x00\x01", "v", "1"})
		c.expect("\x00\x01", "1")
	}
	c.publish(m)
	c.broker.create("raw")
	c.broker.send("raw", m)
	c.cli("add", "source", "raw", "--from", c.origin("raw"), "--to", "inbox.Log.add", "--format", "full")
	c.wantEntry(actor, append(want, `{"name":"h","value_base64":"AMk="}`)...)
}

// whilePaused pauses a source for the duration of a change.
func (c *contract) whilePaused(source string, change func()) {
	c.cli("update", "source", source, "--pause")
	c.await(source, messages.SourcePaused, "a user paused")
	change()
	c.cli("update", "source", source, "--resume")
}

func (c *contract) pause() {
	c.whilePaused("in", func() {
		c.send(5)
		c.until("the messages to be counted as lag", func() bool { return c.report("in").GetLag() == 5 })
	})
	c.send(5)
}

// The new topic has more messages than the old one, so that every old position exists in it.
func (c *contract) recreatedTopic() {
	c.whilePaused("in", func() {
		for _, topic := range []string{"in", "out"} {
			c.broker.remove(topic)
			c.broker.create(topic)
		}
		c.send(2 * c.calls)
	})
	c.publish(testMessage{"key", "v", "to the new topic"})
}

// restart kills the broker while a connection publishes numbers, and a sink exports those calls.
func (c *contract) restart() {
	consumer, publishes := c.broker.(testConsumer)
	bodies, ids := map[string]bool{}, map[string]bool{}
	submit := func() {
		for i := 0; publishes && i < chaos.Sized(30, 100); i++ {
			body := fmt.Sprint(len(bodies))
			sent := must(c.c.Submit(c.t.Context(), &messages.RunRequest{Socket: "broker.publish", Positional: []string{body}}))
			bodies[body], ids[sent.Id] = true, true
		}
	}
	if publishes {
		c.cli("update", "socket", "broker.publish", "--retries", "100", "--retry-delay", "100ms")
		c.cli("add", "sink", "audit", "--to", "connection:"+c.origin("audit"), "-s", "broker.publish")
	}
	submit()
	c.broker.kill()
	submit()
	c.await("in", messages.SourceFailing, "connection refused")
	c.cli("proc", "pause", "broker") // or the retry delays would double for as long as the broker takes to start
	c.broker.start()
	c.cli("proc", "resume", "broker")
	c.await("in", messages.SourceRunning, "")
	c.send(5)
	if publishes {
		consumer.receive("out", func(m testMessage) bool { delete(bodies, m.body); return len(bodies) == 0 })
		consumer.receive("audit", func(m testMessage) bool {
			var record struct{ ID string }
			must(0, json.Unmarshal([]byte(m.body), &record))
			delete(ids, record.ID)
			return len(ids) == 0
		})
	}
}

// origin returns the connection and a topic, in the form that the source "in" uses.
func (c *contract) origin(topic string) string {
	return strings.Replace(must(c.c.Get(c.t.Context(), messages.Kind_KIND_SOURCE, "in")).Object.GetSource().From, "/in", "/"+topic, 1)
}

// failover kills and freezes the node that reads the source, in turns. Messages are sent just before each
// fault, during it, and when the node returns.
func (c *contract) failover() {
	check, faults := func() {}, chaos.Sized(2, 6)
	if c.otherLoad != nil {
		check = c.otherLoad()
	}
	for i := range faults {
		c.fault(i%2 == 0, c.load/faults/3)
	}
	check()
	if c.drained("in", c.calls, c.letters); c.reorders {
		c.idle("inbox.Log.add")
		for actor, entries := range c.want {
			if got := c.log(actor); slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(entries))) {
				c.want[actor] = got
			}
		}
	}
}

func (c *contract) fault(kill bool, share int) {
	var r *messages.SourceReport
	c.until("the source to run", func() bool { r = c.report("in"); return r.GetState() == messages.SourceRunning })
	node := c.w.Nodes[slices.IndexFunc(c.w.Nodes, func(n *chaos.Node) bool { return n.Name == r.Node })]
	if c.send(share); kill {
		node.Kill()
	} else {
		node.Signal(syscall.SIGSTOP)
	}
	c.send(share)
	others := slices.DeleteFunc(c.w.Addresses(), func(address string) bool { return address == node.Address() })
	witness := &sourceLab{c.t, c.w, must(client.New(client.Options{Addresses: others}))}
	defer witness.c.Close()
	c.until("another node to read", func() bool {
		now := witness.report("in")
		return now.GetNode() != "" && now.Node != node.Name && now.State != messages.SourceStarting
	})
	if kill {
		chaos.StartNodes(c.t, node)
	} else {
		node.Signal(syscall.SIGCONT)
	}
	c.send(share)
	c.until("the node to return", func() bool { report, ready := node.Ready(); return ready && report.LossesTolerated == 1 })
}

// background runs work until the returned function is called, which waits for it.
func background(t *testing.T, work func()) (wait func()) {
	var running sync.WaitGroup
	running.Go(work)
	t.Cleanup(running.Wait)
	return running.Wait
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
