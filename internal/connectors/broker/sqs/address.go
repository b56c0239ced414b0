package sqs

import (
	"regexp"
	"strings"
)

// address identifies a queue. The account and the region are empty if they are unknown.
type address struct{ name, account, region string }

var (
	queueARN   = regexp.MustCompile(`^arn:[^:]+:sqs:([^:]*):([^:]*):([^:]+)$`)
	queueURL   = regexp.MustCompile(`^https?://([^/]+)(?:/.*)?/([^/]+)/([^/]+)$`)
	hostRegion = regexp.MustCompile(`(?:^|\.)([a-z]+(?:-[a-z]+)+-\d+)\.(?:(?:queue\.|vpce\.)?amazonaws\.|api\.aws)`)
)

// parseAddress parses a queue's name, URL or ARN. Requests never go to the URL's host, because only the
// connection may choose where its credentials are sent.
func parseAddress(queue string) address {
	if m := queueARN.FindStringSubmatch(queue); m != nil {
		return address{name: m[3], account: m[2], region: m[1]}
	}
	m := queueURL.FindStringSubmatch(strings.TrimSuffix(queue, "/"))
	if m == nil {
		return address{name: queue}
	}
	a := address{name: m[3], account: m[2]}
	if region := hostRegion.FindStringSubmatch(m[1]); region != nil {
		a.region = region[1]
	}
	return a
}
