package sqs

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sqs"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

func TestAMessageHasTheCallIDIfItFitsAndReplacesNothing(t *testing.T) {
	accepted := make(chan string, 2)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m sqs.SendMessageInput
		json.NewDecoder(r.Body).Decode(&m)
		if *m.MessageBody == "largest" && len(m.MessageAttributes) > 0 {
			http.Error(w, `{"__type": "InvalidParameterValue"}`, http.StatusBadRequest)
			return
		}
		accepted <- fmt.Sprint(len(m.MessageAttributes), " ", aws.ToString(m.MessageAttributes[idAttribute].StringValue))
		fmt.Fprint(w, "{}")
	}))
	defer server.Close()
	api := sqs.New(sqs.Options{Region: "test", BaseEndpoint: &server.URL, Credentials: aws.AnonymousCredentials{}, HTTPClient: server.Client()})
	var ten []broker.Header
	for i := range 10 {
		ten = append(ten, broker.Header{Name: fmt.Sprint("h", i)})
	}
	for _, c := range []struct {
		queue, body, want string
		headers           []broker.Header
	}{
		{"q", "a", "10 CALL", ten[:9]}, {"q", "a", "10 ", ten}, {"q", "largest", "0 ", nil}, {"q.fifo", "a", "0 ", nil},
		{"q", "a", "1 own", []broker.Header{{Name: idAttribute, Value: []byte("own")}}},
	} {
		publisher := &client{api: api, queue: c.queue, url: server.URL}
		if _, err := publisher.Publish(t.Context(), c.queue, []broker.Outgoing{{ID: "CALL", Body: []byte(c.body), Headers: c.headers}}); err != nil {
			t.Fatal(err)
		}
		if got := <-accepted; got != c.want || len(accepted) > 0 {
			t.Errorf("%v: got %q and %d more messages", c, got, len(accepted))
		}
	}
}
