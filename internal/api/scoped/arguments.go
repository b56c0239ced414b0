package scoped

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/messages"
)

const maxBody = 64 << 10

// readArguments returns the arguments in a request's body.
func readArguments(r *http.Request) (*messages.Arguments, error) {
	switch kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind {
	case "", "application/json", "text/plain", "application/x-www-form-urlencoded": // the last two are the defaults of fetch and curl
	default:
		return nil, errNotJSON
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if err != nil {
		return nil, errUnavailable
	}
	return parseArguments(body)
}

// parseArguments returns the arguments in a body or a frame.
func parseArguments(body []byte) (*messages.Arguments, error) {
	switch {
	case len(body) > maxBody:
		return nil, errTooLarge
	case len(body) == 0:
		return &messages.Arguments{}, nil
	case !utf8.Valid(body) || !json.Valid(body): // spread accepts stored handles, which are not UTF-8
		return nil, errNotJSON
	case hasReservedKey(body):
		return nil, errReserved
	}
	arguments, err := spread.Data(body)
	if err != nil {
		return nil, errArguments
	}
	if slices.ContainsFunc(arguments.Named, func(n *messages.NamedValue) bool { return n.Name == messages.ActorIDArgument }) {
		return nil, errActorID
	}
	return arguments, nil
}

// hasReservedKey reports whether valid JSON has a key with which a holder could name the creator's
// blobs. It reads tokens, because a map would hide the values of repeated keys. It ignores case, as
// encoding/json does.
func hasReservedKey(text []byte) bool {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	for {
		token, err := decoder.Token()
		if err != nil {
			return !errors.Is(err, io.EOF)
		}
		name, _ := token.(string)
		if strings.HasPrefix(strings.ToLower(name), "$flow.") && bytes.HasPrefix(bytes.TrimLeft(text[decoder.InputOffset():], " \t\r\n"), []byte(":")) {
			return true
		}
	}
}
