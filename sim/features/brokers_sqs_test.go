//go:build e2e

package features

import (
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/sqs"
	"github.com/aws/aws-sdk-go-v2/service/sqs/types"

	"github.com/elasticcode/flow/sim/chaos"
)

// motoSQS has FIFO queues. Sources and sinks name them by URL, and publish by ARN.
type motoSQS struct {
	*motoProxy
	c    *contract
	api  *sqs.Client
	sent int
}

const motoAccount = "123456789012"

func openSQS(c *contract) {
	q := &motoSQS{motoProxy: c.startMoto(), c: c}
	endpoint := "http://" + q.address
	q.api = sqs.New(sqs.Options{Region: "us-east-1", BaseEndpoint: &endpoint, Credentials: credentials.NewStaticCredentialsProvider("test", "test", "")})
	// moto slows down with the length of a queue. Unlike SQS, it can redeliver a group out of order.
	c.broker, c.load, c.textOnly, c.reorders = q, chaos.Sized(180, 1800), true, true
	c.cli("spawn", "-g", "builtin:sqs", "-n", "broker", "-w", "1", "--env", "ENDPOINT="+endpoint, "--env", "ACCESS_KEY_ID=test", "--env", "SECRET_ACCESS_KEY=test",
		"--env", "TOPIC=arn:aws:sqs:us-east-1:"+motoAccount+":out.fifo")
	c.cli("add", "source", "in", "--from", "broker/"+*q.url("in"), "--to", "inbox.Log.add")
}

func (q *motoSQS) url(queue string) *string {
	return aws.String("http://" + q.address + "/" + motoAccount + "/" + queue + ".fifo")
}

func (q *motoSQS) create(queue string) {
	must(q.api.CreateQueue(q.t.Context(), &sqs.CreateQueueInput{QueueName: aws.String(queue + ".fifo"), Attributes: map[string]string{"FifoQueue": "true"}}))
}

func (q *motoSQS) remove(queue string) {
	must(q.api.DeleteQueue(q.t.Context(), &sqs.DeleteQueueInput{QueueUrl: q.url(queue)}))
}

// kill first stops the source's long poll, which moto would complete for a client that is gone.
func (q *motoSQS) kill() { q.c.whilePaused("in", q.motoProxy.kill) }

func (q *motoSQS) send(queue string, all ...testMessage) {
	for some := range slices.Chunk(all, 10) {
		batch := &sqs.SendMessageBatchInput{QueueUrl: q.url(queue)}
		for _, m := range some {
			q.sent++
			id := aws.String(fmt.Sprint(q.sent))
			batch.Entries = append(batch.Entries, types.SendMessageBatchRequestEntry{Id: id, MessageBody: &m.body, MessageDeduplicationId: id, MessageGroupId: &m.key,
				MessageAttributes: map[string]types.MessageAttributeValue{"h": {DataType: aws.String("Binary"), BinaryValue: []byte(m.header)}}})
		}
		must(q.api.SendMessageBatch(q.t.Context(), batch))
	}
}

func (q *motoSQS) sendBad() int {
	q.send("in", testMessage{"actor0", "v", "{"})
	return 1
}

func (q *motoSQS) receive(queue string, enough func(testMessage) bool) {
	request := &sqs.ReceiveMessageInput{QueueUrl: q.url(queue), MaxNumberOfMessages: 10,
		MessageAttributeNames: []string{"All"}, MessageSystemAttributeNames: []types.MessageSystemAttributeName{"All"}}
	q.c.until("the messages of queue "+queue, func() bool {
		return slices.ContainsFunc(must(q.api.ReceiveMessage(q.t.Context(), request)).Messages, func(m types.Message) bool {
			must(q.api.DeleteMessage(q.t.Context(), &sqs.DeleteMessageInput{QueueUrl: q.url(queue), ReceiptHandle: m.ReceiptHandle}))
			return enough(testMessage{m.Attributes["MessageGroupId"], string(m.MessageAttributes["h"].BinaryValue), *m.Body})
		})
	})
}

func (q *motoSQS) particulars() {
	q.c.cli("check", "broker")
	q.c.refused("REGION is us-east-1", "run", "broker.publish", "1", "topic=arn:aws:sqs:eu-west-1:"+motoAccount+":out.fifo")
	must(q.api.CreateQueue(q.t.Context(), &sqs.CreateQueueInput{QueueName: aws.String("standard")}))
	q.c.cli("run", "broker.publish", "7", "topic=standard", `headers={"a": "b"}`)
	q.c.cli("add", "source", "standard", "--from", "broker/standard", "--to", "inbox.take")
	q.c.wantResults("inbox.take", "7")
}
