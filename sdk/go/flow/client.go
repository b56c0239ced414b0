package flow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"github.com/elasticcode/flow/sdk/go/internal/api"
)

// Config configures a [Client]. The zero Config finds a network and credentials as flowcli does.
type Config struct {
	// Addresses lists nodes as HOST:PORT or as URLs. The default is the variable FLOW_API, or else
	// the nodes on this machine.
	Addresses []string
	// Token authenticates the client. The default comes from FLOW_TOKEN, FLOW_TOKEN_FILE or
	// "flowcli login".
	Token string
	// RetryTimeout is how long a request is retried while no node responds, or a mailbox is full.
	// The default is 30 seconds.
	RetryTimeout time.Duration
	// Transport replaces the default transport, which uses no proxy.
	Transport http.RoundTripper
	// Trace returns the W3C traceparent of the span in ctx, so that a new call joins the program's trace.
	// If it is nil or returns "", the call joins the trace of the running call, if there is one.
	Trace func(ctx context.Context) string `json:"-" yaml:"-"`
}

// A Client sends calls to a network. It fails over between nodes, and a repeated request never creates
// a second call. A Client is safe for concurrent use.
//
// With the context of a task, its calls belong to the task's run and inherit its run tags. The task lends
// its CPU to other calls while it waits.
type Client struct {
	transport api.Transport
	stalls    context.Context // under flowtest, it is cancelled with the reason for the first stall
	warnings  warningSet
}

// NewClient returns a client. It checks the given addresses, but connects only on the first request.
func NewClient(config Config) (*Client, error) {
	config.Addresses = slices.Clone(config.Addresses)
	c := &Client{transport: api.Transport{Config: api.Config(config)}}
	if len(config.Addresses) > 0 {
		if err := c.transport.Resolve(); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// CloseIdleConnections closes the connections that no request is using. The client remains usable.
func (c *Client) CloseIdleConnections() { c.transport.CloseIdleConnections() }

// Open returns the data of a file that the client has received. The caller must close the reader.
func (c *Client) Open(ctx context.Context, f File) (io.ReadCloser, error) {
	return f.open(c.blobs(ctx, "").open)
}

func (c *Client) post(ctx context.Context, method string, fields object, response any) error {
	return c.request(ctx, api.Request{Method: method, Fields: fields}, response)
}

// poll is post for a method that waits.
func (c *Client) poll(ctx context.Context, method string, fields object, response any) error {
	return c.request(ctx, api.Request{Method: method, Fields: fields, Polls: true}, response)
}

func (c *Client) request(ctx context.Context, r api.Request, response any) error {
	if a := attemptOf(ctx); a != nil {
		if err := a.leaveTransaction(); err != nil {
			return err
		}
		r.Parent = a.call.ID
	}
	if c.stalls != nil && r.Polls && r.Parent == "" && r.Method != api.ReadMethod { // a handler keeps waiting, as in production
		return c.pollInTest(ctx, r, response)
	}
	return c.transport.Post(ctx, r, response)
}

// send sends a RunRequest to Tasks/Run, Tasks/Submit or Actors/Read.
func (c *Client) send(ctx context.Context, request api.Request, t target, options []Option) (info callInfo, err error) {
	o, err := readClientOptions(ctx, t.socket, options)
	if err != nil {
		return info, err
	}
	request.WaitsForRoom = o.waitsForRoom
	blobs := c.blobs(ctx, t.socket)
	defer blobs.discard()
	arguments, err := t.arguments(blobs)
	if err != nil {
		return info, err
	}
	if request.Fields, err = argumentFields(arguments); err != nil {
		return info, err
	}
	request.Fields["socket"] = t.socket
	size := 0
	for _, argument := range arguments {
		size += len(argument)
	}
	if !request.Polls && t.actorID == nil && size <= api.MaxGrouped { // an actor in a lost shard would delay the others
		request.Socket = t.socket
	}
	if request.Method != api.ReadMethod {
		request.HasNewKey, o.key = o.key == "", cmp.Or(o.key, api.NewKey())
	}
	o.addTo(request.Fields)
	c.addContext(ctx, request.Fields, &o)
	if err = c.request(ctx, request, &info); errors.Is(err, ErrUnreachable) && request.Fields["id"] != nil {
		err = fmt.Errorf("%w (the call's key is %s)", err, request.Fields["id"])
	}
	return info, err
}

// addContext adds the run, the trace and the run tags to the fields of a request.
func (c *Client) addContext(ctx context.Context, fields object, o *clientOptions) {
	if a := attemptOf(ctx); a != nil {
		fields["tracking"], fields["traceparent"] = a.call.Tracking, a.call.Trace
	}
	if trace := c.transport.Config.Trace; trace != nil {
		fields["traceparent"] = cmp.Or(trace(ctx), ThisCall(ctx).Traceparent)
	}
	if o.RunTags != nil {
		fields["runTags"], fields["protectedTags"] = o.RunTags, o.ProtectedTags
	}
}

// argumentFields returns the fields of a RunRequest for a list that ends with the named arguments.
func argumentFields(arguments []raw) (object, error) {
	last := len(arguments) - 1
	positional := make([]string, last)
	for i := range positional {
		positional[i] = string(arguments[i])
	}
	if string(arguments[last]) == "{}" {
		return object{"positional": positional}, nil
	}
	var members map[string]raw
	err := unmarshal(arguments[last], &members)
	named := map[string]string{}
	for name, text := range members {
		named[name] = string(text)
	}
	return object{"positional": positional, "named": named}, err
}

// addTo adds the options that are set to the fields of a RunRequest.
func (c *callOptions) addTo(fields object) {
	if c.key != "" {
		fields["id"] = c.key
	}
	if c.Priority != 0 || c.Delay != 0 || c.NotBefore != 0 {
		fields["priority"], fields["delay"], fields["notBefore"] = int32(c.Priority), c.Delay, c.NotBefore
	}
	if c.Tags != nil {
		fields["tags"] = c.Tags
	}
	if c.Policy != nil {
		fields["policy"] = c.Policy
	}
}

func enqueue[Out any](ctx context.Context, c *Client, t target, options []Option) (*Call[Out], error) {
	info, err := c.send(ctx, api.Request{Method: "Tasks/Submit"}, t, options)
	if err != nil {
		return nil, err
	}
	return &Call[Out]{c, info.ID}, nil
}

func run[Out any](ctx context.Context, c *Client, t target, options []Option) (out Out, err error) {
	defer lendCPU(ctx)()
	info, err := c.send(ctx, api.Request{Method: "Tasks/Run", Polls: true}, t, options)
	if err == nil {
		err = c.await(ctx, info, &out)
	}
	return out, err
}

// clientBlobs is the blobStore of one request.
type clientBlobs struct {
	ctx       context.Context
	transport *api.Transport
	warnings  *warningSet
	socket    string
	uploads   []string
}

func (c *Client) blobs(ctx context.Context, socket string) *clientBlobs {
	return &clientBlobs{ctx: ctx, transport: &c.transport, warnings: &c.warnings, socket: socket}
}

func (b *clientBlobs) store(data *io.SectionReader) (string, error) {
	url, err := b.transport.Upload(b.ctx, b.socket, data)
	if err == nil {
		b.uploads = append(b.uploads, url)
	}
	return url, err
}

func (b *clientBlobs) open(h handle) (io.ReadCloser, error) {
	return b.transport.Download(b.ctx, h.URL, h.Size), nil
}

func (b *clientBlobs) discard() {
	for _, url := range b.uploads {
		b.transport.Discard(b.ctx, url)
	}
}
