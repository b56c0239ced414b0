package sqs

import "testing"

func TestAQueueIsANameAURLOrAnARN(t *testing.T) {
	for text, want := range map[string]address{
		"jobs": {name: "jobs"},
		"arn:aws-us-gov:sqs:us-gov-west-1:12:jobs.fifo": {"jobs.fifo", "12", "us-gov-west-1"},
		"https://sqs.eu-west-1.amazonaws.com/12/jobs/":  {"jobs", "12", "eu-west-1"},
		"https://eu-west-1.queue.amazonaws.com/12/jobs": {"jobs", "12", "eu-west-1"},
		"http://localhost:4566/queue/12/jobs":           {"jobs", "12", ""},
	} {
		if got := parseAddress(text); got != want {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}
