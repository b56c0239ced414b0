package node

import (
	"context"
	"io"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/partition/storedcode"
	"github.com/elasticcode/flow/messages"
)

// packChunk is the number of a pack's bytes in one response.
const packChunk = 1 << 20

// StoredCode serves the request of a build on this node or on a worker node.
func (n *Node) StoredCode(ctx context.Context, r *messages.CodeRequest) (*messages.StoredCode, error) {
	o, err := see(n, func(view kv.View) *messages.Object {
		o, _ := model.Get(view, messages.Kind_KIND_PROCESSOR, r.Query.GetProcessor())
		return o
	})
	switch {
	case err != nil:
		return nil, err
	case o == nil:
		return nil, messages.Errorf(messages.NotFound, "read stored code", "", "the processor was deleted")
	case n.knownLevel() < messages.LevelStoredCode:
		return nil, messages.Errorf(messages.Unavailable, "read stored code", o.Name, "the upgrade of the network is not complete")
	}
	group, q := messages.GroupID(o.GetProcessor().Partition), proto.CloneOf(r.Query)
	q.Build = model.SchedulerOf(o) + "/" + q.Build // one pool must not choose the packages of another
	if len(r.Packages) > 0 {
		if err := n.proposeCode(ctx, group, &messages.StoreCode{Processor: o.Id, Commit: q.Commit, Build: q.Build, Packages: r.Packages}); err != nil {
			return nil, err
		}
	}
	stored, err := n.queryCode(ctx, group, q)
	if err != nil || !q.Pack {
		return stored, err
	}
	return stored, n.readPackChunk(ctx, group, stored, min(r.Offset, stored.PackSize))
}

// readPackChunk replaces the pack or the blob in a query's response with the chunk at an offset.
func (n *Node) readPackChunk(ctx context.Context, group messages.GroupID, stored *messages.StoredCode, offset uint64) error {
	refs := messages.UnpackBlobs(stored.Blob)
	if len(refs) == 0 {
		stored.Pack = stored.Pack[offset:]
		return nil
	}
	data, err := n.blobs.OpenVerified(ctx, group, refs[0])
	if err != nil {
		return err
	}
	defer data.Close()
	if _, err := data.Seek(int64(offset), io.SeekStart); err != nil {
		return err
	}
	stored.Blob, stored.Pack = nil, make([]byte, min(stored.PackSize-offset, packChunk))
	_, err = io.ReadFull(data, stored.Pack)
	return err
}

// queryCode is a linearizable read of stored code.
func (n *Node) queryCode(ctx context.Context, group messages.GroupID, q *messages.CodeQuery) (*messages.StoredCode, error) {
	index, err := n.router.ReadIndex(ctx, group)
	if err != nil {
		return nil, err
	}
	response, err := n.router.Query(ctx, &messages.QueryRequest{Group: uint32(group), Index: index, Query: &messages.QueryRequest_Code{Code: q}})
	return response.GetCode(), err
}

func (n *Node) proposeCode(ctx context.Context, group messages.GroupID, command proto.Message) error {
	reply, _, err := n.router.Propose(ctx, group, command)
	if err != nil {
		return err
	}
	return reply.GetError().Err()
}

// pruneCode deletes the stored commits that neither a partition nor the model needs. It must follow a
// successful sweep, which updates the pins of workflows.
func (n *Node) pruneCode(ctx context.Context, group messages.GroupID, rep *replica) error {
	all, err := see(n, deployedCode)
	if err != nil {
		return err
	}
	for _, d := range all {
		command := &messages.PruneCode{Processor: d.processor.Id}
		err := rep.View(func(view kv.View, _ uint64) error {
			command.Commits = slices.DeleteFunc(storedcode.Unused(view, d.processor.Id, n.boundary.now().UnixMicro()), d.has)
			return nil
		})
		if err == nil && len(command.Commits) > 0 {
			err = n.proposeCode(ctx, group, command)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// processorCode is a processor with the code that the model needs.
type processorCode struct {
	processor *messages.Object
	codes     []*messages.Code
}

func (d processorCode) has(commit string) bool {
	return slices.ContainsFunc(d.codes, func(c *messages.Code) bool { return messages.RepositoryCommit(c.GetCommit()) == commit })
}

// deployedCode returns the code of all processors, or nil if the network does not store code yet.
func deployedCode(view kv.View) (all []processorCode) {
	if model.FeatureLevel(view) < messages.LevelStoredCode {
		return nil
	}
	for _, o := range model.Processors(view) {
		if o.Status != model.Deleting && !o.GetProcessor().BuiltinEcho {
			all = append(all, processorCode{o, model.DeployedCode(view, o)})
		}
	}
	return all
}
