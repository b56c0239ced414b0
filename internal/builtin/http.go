package builtin

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/elasticcode/flow/internal/builtin/catalog"
)

// routingHeaders make some servers and proxies handle a request as if it had another URL. Connection
// makes a proxy remove the headers that it names.
var routingHeaders = []string{"Host", "Connection", "Forwarded", "X-Forwarded-Host", "X-Forwarded-Prefix", "X-Forwarded-Uri", "X-Original-Url", "X-Rewrite-Url"}

// service is an HTTP connection.
type service struct {
	base   baseURL
	header http.Header       // sent with every request; callers cannot replace these
	reads  *http.Transport   // reuses connections
	writes *http.Transport   // opens a connection for each request
	mask   *strings.Replacer // hides the connection's settings in errors
}

func openHTTP(s settings) (map[string]function, error) {
	if err := s.require("URL"); err != nil {
		return nil, err
	}
	base, user, err := parseBase(s.Variables["URL"])
	if err != nil {
		return nil, err
	}
	h := &service{base: base, header: http.Header{}}
	var fixed map[string]string
	if json.Unmarshal([]byte(cmp.Or(s.Variables["HEADERS"], "{}")), &fixed) != nil {
		return nil, errors.New(`the variable HEADERS must be a JSON object of strings, such as {"X-Api-Key": "…"}`)
	}
	for name, value := range fixed {
		h.header.Set(name, value)
	}
	password, _ := user.Password()
	if name := cmp.Or(s.Variables["USERNAME"], user.Username()); name != "" {
		h.header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(name+":"+cmp.Or(s.Variables["PASSWORD"], password))))
	}
	if token := strings.TrimSpace(s.Variables["TOKEN"]); token != "" {
		h.header.Set("Authorization", "Bearer "+token)
	}
	h.mask = maskOf(base, h.header, password)
	h.reads, h.writes = s.transport(), s.transport()
	h.writes.DisableKeepAlives = true
	return map[string]function{"request": h.request}, nil
}

type httpArguments struct {
	Method, Path   string
	Query, Headers map[string]json.RawMessage
	Body           json.RawMessage
}

func (h *service) request(ctx context.Context, c *call) (any, error) {
	var args httpArguments
	if err := c.bind(catalog.HTTP, &args); err != nil {
		return nil, err
	}
	request, err := h.newRequest(c.id, args)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, ioTimeout)
	defer cancel()
	response, err := h.follow(ctx, request)
	if err != nil {
		masked := *failureOf(err) // the URL may be secret, and a redirect can repeat it
		masked.message = h.mask.Replace(masked.message)
		return nil, &masked
	}
	defer func() { _ = response.Body.Close() }()
	body, err := readContent(response.Body, "response")
	body = toUTF8(body, response.Header.Get("Content-Type"))
	if response.StatusCode >= http.StatusBadRequest {
		return nil, statusFailure(response, h.mask.Replace(string(body)))
	}
	return describe(response, body), err
}

func (h *service) newRequest(id string, args httpArguments) (*httpRequest, error) {
	method := strings.ToUpper(args.Method)
	if !slices.Contains([]string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}, method) { // TRACE would echo the credentials
		return nil, invalidf("the method must be GET, HEAD, POST, PUT, PATCH, DELETE or OPTIONS, not %.40q", args.Method)
	}
	u, err := h.base.resolve(args.Path, args.Query)
	if err != nil {
		return nil, err
	}
	header := http.Header{"Idempotency-Key": {id}}
	body, isString := plainText(args.Body)
	switch {
	case isString:
		header.Set("Content-Type", "text/plain; charset=utf-8")
	case body == "null":
		body = ""
	default:
		header.Set("Content-Type", "application/json")
	}
	for name, value := range args.Headers {
		text, _ := plainText(value)
		switch name = http.CanonicalHeaderKey(name); {
		case !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(text):
			return nil, invalidf("the header %.100q has an invalid name or value", name)
		case h.isReserved(name):
			return nil, forbiddenf("a call cannot set the header %s; only the connection's settings can", name)
		case string(value) == "null":
			header[name] = nil // which also suppresses the default User-Agent
		default:
			header.Set(name, text)
		}
	}
	for name, values := range h.header {
		header[name] = values
	}
	if !isString && body != "" {
		if body, err = encodeBody(args.Body, header.Get("Content-Type")); err != nil {
			return nil, err
		}
	}
	return &httpRequest{method, u, header, body}, nil
}

// isReserved reports whether calls cannot set a header. Many servers read an underscore as a dash.
func (h *service) isReserved(name string) bool {
	return slices.ContainsFunc(slices.AppendSeq(slices.Clone(routingHeaders), maps.Keys(h.header)), func(reserved string) bool {
		return strings.EqualFold(strings.ReplaceAll(reserved, "_", "-"), strings.ReplaceAll(name, "_", "-"))
	})
}

// readContent reads up to maxContent bytes. what names the content in an error.
func readContent(r io.Reader, what string) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, maxContent+1))
	if len(content) > maxContent {
		err = tooLargef("the %s is too large (limit %d bytes)", what, maxContent)
	}
	return content, err
}
