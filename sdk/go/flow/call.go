package flow

import (
	"cmp"
	"context"
	"iter"
)

// A CallID identifies a call.
type CallID string

// A Call is a client's handle of a call whose result has the type Out. It is safe for concurrent use.
type Call[Out any] struct {
	client *Client
	id     CallID
}

// ID returns the call's ID, from which [Socket.Attach] creates a handle again.
func (c *Call[Out]) ID() CallID { return c.id }

// Result waits for the call to complete. If the call has failed, expired or been cancelled, the error
// is a [*RemoteError]. If ctx ends first, the call continues.
func (c *Call[Out]) Result(ctx context.Context) (Out, error) {
	defer lendCPU(ctx)()
	var out Out
	err := c.client.await(ctx, callInfo{ID: c.id}, &out)
	return out, err
}

// Cancel requests the call's cancellation, and does not wait for it. The reason may be empty.
func (c *Call[Out]) Cancel(ctx context.Context, reason string) error {
	return c.client.post(ctx, "Tasks/CancelCall", object{"id": c.id, "reason": reason}, &callInfo{})
}

// A Status describes a call at one moment.
type Status struct {
	State    string // such as "queued", "running", "finished", "failed", "cancelled" or "expired"
	Waiting  string // what an unfinished call is waiting for
	Stalled  string // why the call cannot continue, or empty
	Progress Progress
}

// Progress is what a function has reported with [Attempt.Progress].
type Progress struct {
	Done    int64
	Total   int64 // 0 if it is unknown
	Message string
}

// Status returns the call's status without waiting for it.
func (c *Call[Out]) Status(ctx context.Context) (Status, error) {
	var info callInfo
	err := c.client.post(ctx, "Tasks/GetCall", object{"id": c.id, "progress": true}, &info)
	return Status{info.State, info.Waiting, info.Stalled, Progress(info.Progress)}, err
}

// An Item is a value that a call has emitted.
type Item struct {
	Offset int64 // the first item has the offset 0

	text  string
	blobs blobStore
}

// Decode stores the item in the value that v points to.
func (i Item) Decode(v any) error { return decode(i.blobs, "the item", []byte(i.text), v) }

// Items returns an iterator over the call's items from an offset on, which waits for new ones until
// the call completes. If the call or a request fails, the last pair has the error.
func (c *Call[Out]) Items(ctx context.Context, offset int64) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for next := offset; ; {
			var page struct {
				Items []string
				Ended bool
			}
			reclaim := lendCPU(ctx)
			err := c.client.poll(ctx, "Generators/Items", object{"id": c.id, "offset": next}, &page)
			reclaim()
			for _, text := range page.Items {
				if !yield(Item{next, text, c.client.blobs(ctx, "")}, nil) {
					return
				}
				next++
			}
			if page.Ended {
				err = c.client.await(ctx, callInfo{ID: c.id}, &None{})
			}
			if err != nil {
				yield(Item{}, err)
			}
			if err != nil || page.Ended {
				return
			}
		}
	}
}

// callInfo is the JSON form of flow.v1.CallInfo.
type callInfo struct {
	State, Waiting, Stalled string
	Progress                struct {
		Done, Total int64 `json:",string"`
		Message     string
	}
	ID, Workflow CallID
	Result       string
	ResultSize   string // is set if the response omits a large result
	Error        *failure
}

func (i *callInfo) Valid() bool { return i.ID != "" }

func (i *callInfo) Set(id, state, result string) { i.ID, i.State, i.Result = CallID(id), state, result }

// await polls a call until it has completed, and decodes its result.
func (c *Client) await(ctx context.Context, info callInfo, out any) error {
	for id := info.ID; ; {
		switch info.State {
		case "finished":
			if info.Result != "" || info.ResultSize == "" {
				return decode(c.blobs(ctx, ""), "the result", []byte(info.Result), out)
			}
		case "failed", "cancelled", "expired":
			err := info.Error.remote(info.State)
			err.CallID = cmp.Or(err.CallID, id)
			return err
		}
		info = callInfo{}
		if err := c.poll(ctx, "Tasks/Result", object{"id": string(id)}, &info); err != nil {
			return err
		}
	}
}
