package sinkurl

import (
	"errors"
	"net/url"
	"strings"
)

// ConnectionOf returns the connection and the topic of an address such as connection:events/audit.
// For any other address, it returns empty strings.
func ConnectionOf(address string) (connection, topic string) {
	rest, ok := strings.CutPrefix(address, Connection+":")
	if !ok {
		return "", ""
	}
	connection, topic, _ = strings.Cut(rest, "/")
	return connection, topic
}

func connectionAddress(text string) (Address, error) {
	connection, topic := ConnectionOf(text)
	if connection == "" || topic == "" {
		return Address{}, errors.New("the address must name a connection and a topic, as in connection:events/audit")
	}
	return Address{Kind: Connection, URL: &url.URL{Scheme: Connection, Opaque: connection + "/" + topic}}, nil
}
