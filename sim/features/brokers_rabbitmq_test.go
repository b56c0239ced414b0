//go:build e2e

package features

import (
	"fmt"
	"slices"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/chaos"
)

// realRabbitMQ has a fanout exchange in front of each queue, so that messages can have keys.
type realRabbitMQ struct {
	*brokerServer
	c         *contract
	channel   *amqp.Channel
	sent      int
	anonymous bool // also send messages without an ID to the queue "plain"
}

func openRabbitMQ(c *contract) {
	r := &realRabbitMQ{brokerServer: c.startRabbitMQ(), c: c}
	c.broker, c.load, c.otherLoad = r, chaos.Sized(1500, 10_000), r.withoutIDs
	r.connect()
	c.secret("add", "ca", r.ca)
	c.cli("add", "source", "plain", "--broker", "amqps://flow:wrong@"+r.address(1)+"//", "--from", "plain", "--to", "inbox.Log.add")
	c.await("plain", messages.SourceFailing, "certificate")
	c.cli("update", "processor", "plain-broker", "--secret", "PASSWORD=plain-broker,CA=ca")
	c.await("plain", messages.SourceFailing, "username or password not allowed")
	c.until("the check to report the password", func() bool {
		return strings.Contains(chaos.TryCLI(c.t, c.w, c.address(), "", "check", "plain-broker").Stdout, "username or password not allowed")
	})
	c.secret("update", "plain-broker", brokerPassword)
	r.declare("plain", nil)
	c.cli("spawn", "-g", "builtin:rabbitmq", "-n", "broker", "-w", "1", "--env", "URL=amqps://"+r.address(1), "--env", "USERNAME=flow", "--env", "TOPIC=exchange:out",
		"--secret", "PASSWORD=plain-broker,CA=ca")
	c.cli("check", "broker")
	c.cli("add", "source", "in", "--from", "broker/in", "--to", "inbox.Log.add")
}

func (r *realRabbitMQ) connect() {
	conn := must(amqp.Dial("amqp://flow:" + brokerPassword + "@" + r.address(0)))
	r.c.t.Cleanup(func() { conn.Close() })
	r.channel = must(conn.Channel())
	must(0, r.channel.Confirm(false))
}

func (r *realRabbitMQ) start() {
	r.brokerServer.start()
	r.connect()
}

func (r *realRabbitMQ) declare(queue string, arguments amqp.Table) {
	must(r.channel.QueueDeclare(queue, true, false, false, false, arguments))
	must(0, r.channel.ExchangeDeclare(queue, "fanout", true, false, false, false, nil))
	must(0, r.channel.QueueBind(queue, "", queue, false, nil))
}

func (r *realRabbitMQ) create(queue string) {
	r.declare(queue, amqp.Table{"x-single-active-consumer": queue == "in"})
}

func (r *realRabbitMQ) remove(queue string) { must(r.channel.QueueDelete(queue, false, false, false)) }

func (r *realRabbitMQ) publish(queue, key string, p amqp.Publishing) *amqp.DeferredConfirmation {
	p.DeliveryMode = amqp.Persistent
	return must(r.channel.PublishWithDeferredConfirm(queue, key, false, false, p))
}

func (r *realRabbitMQ) send(queue string, all ...testMessage) {
	for i, m := range all {
		r.sent++
		p := amqp.Publishing{MessageId: fmt.Sprint(r.sent), Headers: amqp.Table{"h": m.header}, Body: []byte(m.body)}
		if r.publish(queue, m.key, p); i%10 == 9 {
			r.publish(queue, m.key, p) // a producer's retry
		}
		if r.anonymous && r.sent%10 == 0 {
			r.publish("plain", "plain", amqp.Publishing{Body: p.Body})
		}
	}
}

func (r *realRabbitMQ) sendBad() int {
	for _, body := range []string{"{", "", `"` + strings.Repeat("x", 65<<20) + `"`} {
		r.send("in", testMessage{key: "actor0", body: body})
	}
	nested := amqp.Table{}
	for range 200 {
		nested = amqp.Table{"h": nested}
	}
	r.publish("in", "actor0", amqp.Publishing{MessageId: "nested", Headers: nested, Body: []byte("1")})
	r.c.letter("the body is too large")
	r.c.letter("nested too deeply")
	return 4
}

func (r *realRabbitMQ) receive(queue string, enough func(testMessage) bool) {
	r.c.until("the messages of queue "+queue, func() bool {
		for d, ok, _ := r.channel.Get(queue, true); ok; d, ok, _ = r.channel.Get(queue, true) {
			if enough(testMessage{d.RoutingKey, fmt.Sprintf("%s", d.Headers["h"]), string(d.Body)}) {
				return true
			}
		}
		return false
	})
}

// withoutIDs checks that each message without an ID has a call, and that repeated ones are counted.
func (r *realRabbitMQ) withoutIDs() (check func()) {
	before := r.sent
	r.anonymous = true
	return func() {
		sent := r.sent/10 - before/10
		r.c.until("each message without an ID to have a call", func() bool { return len(slices.Compact(slices.Sorted(slices.Values(r.c.log("plain"))))) == sent })
		if counts := r.c.counts("plain"); counts.Calls-int64(sent) > counts.PossibleDuplicates {
			r.c.t.Errorf("not all repeated messages were counted: %v", counts)
		}
	}
}

func (r *realRabbitMQ) particulars() {
	c := r.c
	c.refused("no queue for the message", "run", "broker.publish", "1", "topic=nowhere")
	c.refused("exchange:nowhere does not exist", "run", "broker.publish", "1", "topic=exchange:nowhere")
	c.cli("run", "broker.publish", "1", "topic=exchange:raw", "key=properties", `properties={"message_id": "m", "content_type": "a/b", "reply_to": "r", "priority": 3}`)
	c.wantEntry("properties", `"properties":{"content_type":"a/b","delivery_mode":2,"message_id":"m","priority":3,"reply_to":"r"}`)
	for _, actor := range []string{"ada", "bob"} {
		r.publish("in", actor, amqp.Publishing{MessageId: "equal", Body: []byte("1")})
		c.expect(actor, "1")
	}
	r.grownHeaders()
	r.stream()
	r.fullTarget()
}

// RabbitMQ adds x-death to a message that passes a delay queue, which can make it exceed the frame size.
// The offsets are those of messages that were copied from a stream.
func (r *realRabbitMQ) grownHeaders() {
	r.declare("quorum", amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": 5})
	r.declare("delay", amqp.Table{"x-message-ttl": 0, "x-dead-letter-exchange": "quorum"})
	traces := []string{"before", strings.Repeat("x", 130_950), "after"}
	for i, trace := range traces {
		r.publish("delay", fmt.Sprint("trace", i), amqp.Publishing{Headers: amqp.Table{"h": trace, "x-stream-offset": int64(7)}})
	}
	r.c.cli("add", "source", "quorum", "--from", "broker/quorum", "--to", "inbox.Log.add", "--format", "message")
	for i, trace := range traces {
		r.c.wantEntry(fmt.Sprint("trace", i), `"h":"`+trace+`"`)
	}
	r.c.whilePaused("quorum", func() {
		r.publish("quorum", "copied", amqp.Publishing{Headers: amqp.Table{"x-stream-offset": int64(100)}})
	})
	if report := r.c.drained("quorum", 4, 0); report.Counts.Missed != 0 {
		r.c.t.Errorf("the queue was read as a stream: %v", report)
	}
}

func (r *realRabbitMQ) stream() {
	c, kind := r.c, amqp.Table{"x-queue-type": "stream"}
	send := func(n int) {
		for range n {
			body := fmt.Sprint(len(c.want["stream"]))
			r.publish("stream", "stream", amqp.Publishing{Body: []byte(body)}).Wait()
			c.want["stream"] = append(c.want["stream"], body)
		}
	}
	r.declare("stream", kind)
	send(5)
	c.cli("add", "source", "stream", "--from", "broker/stream", "--to", "inbox.Log.add")
	c.drained("stream", 5, 0)
	c.whilePaused("stream", func() { send(300) })
	c.drained("stream", 305, 0)
	c.whilePaused("stream", func() {
		r.remove("stream")
		r.declare("stream", kind)
		send(3)
	})
	c.await("stream", messages.SourceRunning, "created again")
}

// A full target takes the messages that are on their way, and the others stay in the queue.
func (r *realRabbitMQ) fullTarget() {
	c := r.c
	c.cli("update", "queue", "inbox", "--max-length", "10")
	c.cli("proc", "pause", "inbox")
	for i := range 1000 {
		r.send("in", testMessage{key: "full", body: fmt.Sprint(i)})
		c.expect("full", fmt.Sprint(i))
	}
	c.await("in", messages.SourceWaiting, "too many waiting calls")
	c.until("each message to be stored or ready", func() bool {
		report := c.report("in")
		return report.GetLag() > 0 && report.GetLag()+report.Counts.Calls == int64(c.calls)
	})
	c.cli("proc", "resume", "inbox")
	c.verify()
	c.cli("update", "queue", "inbox", "--max-length", "0")
}
