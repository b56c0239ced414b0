package codestore

import (
	"context"
	"io"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/scheduling"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

// An upload must be durable before its processor exists. It is therefore stored for a placeholder, and
// copied to the processor's home after the deployment. Each user who has uploaded it gets a record in place
// of a build's.

// placeholder stands for the processor messages.Uploads.
var placeholder = &messages.Object{Id: messages.Uploads, Spec: &messages.Object_Processor{Processor: &messages.Processor{Partition: uint32(messages.UploadsGroup)}}}

// Cache is a node's copy of the code that it has read. code.Source describes its methods.
type Cache interface {
	Resolve(ctx context.Context, p *messages.Processor) (string, error)
	AdmitUpload(ctx context.Context, repository, commit string) error
	LoadUpload(ctx context.Context, repository, commit string, store func(context.Context, *messages.CodeRequest) (*messages.StoredCode, error)) error
	ReceiveUpload(ctx context.Context, repository, commit, base string, from io.Reader, store func(pack io.Reader) error) error
}

// Uploads implements backend.Uploads.
type Uploads struct {
	Cache
	Code *Store
}

// Admit implements backend.Uploads.
func (s Uploads) Admit(ctx context.Context, u backend.Upload) error {
	return s.AdmitUpload(ctx, u.Repository, u.Commit)
}

// Has implements backend.Uploads.
func (s Uploads) Has(ctx context.Context, u backend.Upload) (bool, error) {
	holder, _, err := s.find(ctx, u)
	return holder != nil, err
}

// Renew implements backend.Uploads.
func (s Uploads) Renew(ctx context.Context, u backend.Upload) (bool, error) {
	holder, stored, err := s.find(ctx, u)
	if holder == nil {
		return false, err
	}
	return true, s.Code.copyPack(ctx, placeholder.GetProcessor(), commandFor(u), stored)
}

// Store implements backend.Uploads.
func (s Uploads) Store(ctx context.Context, u backend.Upload, base string, pack io.Reader) error {
	if earlier := u; base != "" {
		earlier.Commit = base
		if err := s.Load(ctx, earlier); err != nil {
			return err
		}
	}
	return s.ReceiveUpload(ctx, u.Repository, u.Commit, base, pack, func(complete io.Reader) error {
		_, err := s.Code.PutPack(ctx, placeholder.GetProcessor(), commandFor(u), complete)
		return err
	})
}

// Load implements backend.Uploads.
func (s Uploads) Load(ctx context.Context, u backend.Upload) error {
	if err := s.Admit(ctx, u); err != nil {
		return err
	}
	holder, stored, err := s.find(ctx, u)
	switch {
	case err != nil:
		return err
	case holder == nil:
		return s.LoadUpload(ctx, u.Repository, u.Commit, nil)
	}
	return s.LoadUpload(ctx, u.Repository, u.Commit, func(ctx context.Context, r *messages.CodeRequest) (*messages.StoredCode, error) {
		chunk := proto.CloneOf(stored)
		return chunk, s.Code.readPackChunk(ctx, shard.Home(holder.GetProcessor(), shard.StoredCode), chunk, min(r.Offset, chunk.PackSize))
	})
}

func commandFor(u backend.Upload) *messages.StoreCode {
	return &messages.StoreCode{Processor: messages.Uploads, Commit: u.Commit, Build: u.User, Packages: []byte("uploaded")}
}

// find returns a commit's pack, and the processor that has it. Both are nil if the user may use none.
func (s Uploads) find(ctx context.Context, u backend.Upload) (*messages.Object, *messages.StoredCode, error) {
	for _, o := range append([]*messages.Object{placeholder}, u.Processors...) {
		stored, err := s.Code.Query(ctx, o.GetProcessor(), &messages.CodeQuery{Processor: o.Id, Commit: u.Commit, Build: u.User, Pack: true})
		if err != nil {
			return nil, nil, err
		}
		isPermitted := o != placeholder || len(stored.GetPackages()) > 0 ||
			slices.ContainsFunc(u.Processors, func(p *messages.Object) bool { return s.Code.deploysUpload(p.Id, u.Commit) })
		if stored.GetPackSize() > 0 && isPermitted {
			return o, stored, nil
		}
	}
	return nil, nil, nil
}

// deploysUpload reports whether this node's model has an uploaded commit as a processor's serving, next or
// previous code.
func (s *Store) deploysUpload(processor, commit string) bool {
	deploys, _ := replica.Read(s.Model, func(view kv.View) bool { // a model that cannot be read allows nothing
		o, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, processor)
		return ok && !o.GetProcessor().BuiltinEcho && slices.ContainsFunc(scheduling.DeployedCode(view, o), func(c *messages.Code) bool {
			return c.GetUpload() != "" && messages.RepositoryCommit(c.Commit) == commit
		})
	})
	return deploys
}

// uploaded returns the placeholder's pack of a commit.
func (s *Store) uploaded(ctx context.Context, commit string) (*messages.StoredCode, error) {
	return s.Query(ctx, placeholder.GetProcessor(), &messages.CodeQuery{Processor: messages.Uploads, Commit: commit, Pack: true})
}

// CopyUpload stores an uploaded commit in the home of a processor that has deployed it.
func (s *Store) CopyUpload(ctx context.Context, o *messages.Object, commit string) error {
	stored, err := s.uploaded(ctx, commit)
	if err != nil {
		return err
	}
	if stored.GetPackSize() == 0 {
		return messages.Errorf(messages.NotFound, "store commit", commit, "the upload is no longer stored")
	}
	return s.copyPack(ctx, o.GetProcessor(), &messages.StoreCode{Processor: o.Id, Commit: commit}, stored)
}

// readUpload serves a build whose commit has not been copied to its processor's home yet. The response has no
// pack unless the processor has deployed the commit as an upload.
func (s *Store) readUpload(ctx context.Context, processor string, r *messages.CodeRequest) (*messages.StoredCode, error) {
	latest, err := s.Router.ReadIndex(ctx, messages.Meta) // the build's node can have a newer model
	if err == nil {
		err = s.Model.WaitApplied(ctx, latest)
	}
	if err != nil || !s.deploysUpload(processor, r.Query.Commit) {
		return new(messages.StoredCode), err
	}
	stored, err := s.uploaded(ctx, r.Query.Commit)
	if err != nil {
		return nil, err
	}
	return stored, s.readPackChunk(ctx, messages.UploadsGroup, stored, min(r.Offset, stored.PackSize))
}
