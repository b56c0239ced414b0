// Package knock detects a second network at the addresses of this one. A knock is a request for
// /healthz with one more header, so that earlier releases and other programs ignore it. It is not
// authenticated, because two networks need not share a secret.
package knock

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
)

const (
	path   = "/healthz"
	header = "Flow-Knock" // in both directions, with the fields in the form of a URL query
	// maxResponse limits the bytes that are read from whatever listens at an address.
	maxResponse = 8 << 10
)

// request is a knock.
type request struct {
	network string // the sender's
	member  string // the name of the server that the sender expects here, or ""
	nonce   string
}

// response reveals neither a name nor the ID of a network.
type response struct {
	foreign bool   // the server belongs to another network than the sender
	parked  bool   // the server serves no requests
	proof   string // that the server's network has replaced the sender's, or ""
}

func (r request) encode() string {
	return url.Values{"network": {r.network}, "member": {r.member}, "nonce": {r.nonce}}.Encode()
}

func decodeRequest(text string) request {
	v, _ := url.ParseQuery(text) // a malformed field counts as missing
	return request{network: v.Get("network"), member: v.Get("member"), nonce: v.Get("nonce")}
}

func (r response) encode() string {
	return url.Values{"foreign": {strconv.FormatBool(r.foreign)}, "parked": {strconv.FormatBool(r.parked)}, "proof": {r.proof}}.Encode()
}

func decodeResponse(text string) response {
	v, _ := url.ParseQuery(text) // a malformed field counts as missing
	return response{foreign: v.Get("foreign") == "true", parked: v.Get("parked") == "true", proof: v.Get("proof")}
}

// Dial opens a connection to an API address.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// send knocks at an address. It returns the zero response if nothing there understands knocks.
func send(ctx context.Context, dial Dial, address string, r request) response {
	for _, encrypted := range []bool{false, true} { // a server may accept only one of them
		c, err := dial(ctx, address)
		if err != nil {
			break
		}
		stop := context.AfterFunc(ctx, func() { _ = c.Close() })
		var over io.ReadWriter = c
		if encrypted {
			// Another network has another certificate authority. Nothing secret is sent.
			over = tls.Client(c, &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: true})
		}
		text, err := exchange(over, address, r)
		stop()
		_ = c.Close()
		if err == nil {
			return decodeResponse(text)
		}
	}
	return response{}
}

var errRejected = errors.New("the server rejects this protocol")

func exchange(c io.ReadWriter, address string, r request) (string, error) {
	q := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: path}, Host: address, Close: true, Header: http.Header{header: {r.encode()}}}
	if err := q.Write(c); err != nil {
		return "", err
	}
	a, err := http.ReadResponse(bufio.NewReader(io.LimitReader(c, maxResponse)), q)
	if err != nil {
		return "", err
	}
	defer a.Body.Close()
	if a.StatusCode == http.StatusBadRequest {
		return "", errRejected
	}
	return a.Header.Get(header), nil
}
