package api_test

import (
	"context"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/internal/archive/export"
	"github.com/elasticcode/flow/internal/fault/failtest"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// failingBackend fails the calls of requests whose context has a failtest.Run.
type failingBackend struct{ *apitest.Server }

type failingRunKey struct{}

func failingRun(ctx context.Context) *failtest.Run {
	r, _ := ctx.Value(failingRunKey{}).(*failtest.Run)
	return r
}

// asOutage gives an injected failure the kind that a router returns.
func asOutage(err error) error {
	if errors.Is(err, failtest.Err) {
		return messages.Errorf(messages.Unavailable, "", "", "%v", err)
	}
	return err
}

func failingRead[T any](ctx context.Context, name string, read func() (T, error)) (T, error) {
	value, err := failtest.Get(failingRun(ctx), name, read)
	return value, asOutage(err)
}

func failingStep(ctx context.Context, name string, step func() error) error {
	_, err := failingRead(ctx, name, func() (any, error) { return nil, step() })
	return err
}

func (b failingBackend) Propose(ctx context.Context, group messages.GroupID, m proto.Message) (reply *messages.Reply, at *messages.Position, err error) {
	err = failingRun(ctx).Write(fmt.Sprintf("propose %T", m), func() (err error) {
		reply, at, err = b.Server.Propose(ctx, group, m)
		b.Workers.Wait() // the request's later calls must not depend on the workers' speed
		return err
	})
	if err != nil {
		return nil, nil, asOutage(err)
	}
	return reply, at, nil
}

func (b failingBackend) Call(ctx context.Context, m *messages.Enqueue) (*messages.CallResponse, error) {
	return failingRead(ctx, "Call", func() (*messages.CallResponse, error) { return b.Server.Call(ctx, m) })
}

func (b failingBackend) Await(ctx context.Context, id messages.CallID) (*messages.Call, error) {
	return failingRead(ctx, "Await", func() (*messages.Call, error) { return b.Server.Await(ctx, id) })
}

func (b failingBackend) AwaitSome(ctx context.Context, q *messages.AwaitSomeRequest) ([]*messages.Call, error) {
	return failingRead(ctx, "AwaitSome", func() ([]*messages.Call, error) { return b.Server.AwaitSome(ctx, q) })
}

func (b failingBackend) ReadIndex(ctx context.Context, group messages.GroupID) (uint64, error) {
	return failingRead(ctx, "ReadIndex", func() (uint64, error) { return b.Server.ReadIndex(ctx, group) })
}

func (b failingBackend) Query(ctx context.Context, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	return failingRead(ctx, fmt.Sprintf("%T in %d", q.Query, q.Group), func() (*messages.QueryResponse, error) { return b.Server.Query(ctx, q) })
}

func (b failingBackend) Fetch(ctx context.Context, group messages.GroupID, r messages.Reference) ([]byte, error) {
	return failingRead(ctx, "Fetch", func() ([]byte, error) { return b.Server.Fetch(ctx, group, r) })
}

func (b failingBackend) Stow(ctx context.Context, group messages.GroupID, most int, client bool, values []*[]byte) error {
	return failingStep(ctx, "Stow", func() error { return b.Server.Stow(ctx, group, most, client, values) })
}

func (b failingBackend) Bring(ctx context.Context, group messages.GroupID, client bool, all []messages.Large) error {
	return failingStep(ctx, "Bring", func() error { return b.Server.Bring(ctx, group, client, all) })
}

func (b failingBackend) View(ctx context.Context, read func(kv.View, uint64) error) error {
	return failingStep(ctx, "View", func() error { return b.Server.View(ctx, read) })
}

func (b failingBackend) WaitApplied(ctx context.Context, index uint64) error {
	return failingStep(ctx, "WaitApplied", func() error { return b.Server.WaitApplied(ctx, index) })
}

func (b failingBackend) Info(ctx context.Context) (*messages.NetworkInfo, error) {
	return failingRead(ctx, "Info", func() (*messages.NetworkInfo, error) { return b.Server.Info(ctx) })
}

// failingReads runs read-only methods, which all return 1.
type failingReads struct{}

func (failingReads) Trace(*messages.Call) {}

func (failingReads) Read(ctx context.Context, call *messages.Call) (messages.ReadFallback, error) {
	return messages.ReadFallback_FALLBACK_NONE, failingStep(ctx, "Read", func() error { call.Result = []byte("1"); return nil })
}

type failingSnapshots struct{ export.Source }

func (s failingSnapshots) Query(ctx context.Context, group messages.GroupID, q *messages.QueryRequest) (*messages.QueryResponse, error) {
	return failingRead(ctx, "Query", func() (*messages.QueryResponse, error) { return s.Source.Query(ctx, group, q) })
}

func (s failingSnapshots) OpenBlob(ctx context.Context, group messages.GroupID, r messages.Reference) (io.ReadCloser, error) {
	return failingRead(ctx, "OpenBlob", func() (io.ReadCloser, error) { return s.Source.OpenBlob(ctx, group, r) })
}

// newFailingAPI returns a second API for a server's network.
func newFailingAPI(s *apitest.Server, c api.Config) *api.API {
	hold, b := c.Snapshots, failingBackend{s}
	c.Reader = failingReads{}
	c.Snapshots = func(ctx context.Context, groups []messages.GroupID, read func(export.Source) error) error {
		return failingStep(ctx, "Snapshots", func() error {
			return hold(ctx, groups, func(from export.Source) error { return read(failingSnapshots{from}) })
		})
	}
	return api.New(c, b, b, b, b)
}
