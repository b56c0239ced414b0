// Package storedcode stores the git packs and package records of a processor's deployed commits.
package storedcode

import (
	"bytes"
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// Keys:
//
//	Q/c/ processor commit(40)        a head
//	Q/p/ processor commit(40)        a pack that is not in a blob
//	Q/r/ processor commit(40) build  a package record
const (
	heads   = "Q/c/"
	packs   = "Q/p/"
	records = "Q/r/"
)

const (
	// MaxBuilds is the number of package records that one commit can have.
	MaxBuilds = 32
	// MaxCommits is the number of commits that are stored for one processor.
	MaxCommits = 2000
	// MaxUploads is the number of commits that are stored for messages.Uploads.
	MaxUploads = 20_000

	maxBuildKey = 256
	hashLength  = 40
	op          = "store commit"
)

// Commands lists the commands for stored code.
var Commands = []apply.Command{apply.On(store), apply.Always(prune)}

// head describes a commit that has a pack or a package record.
type head struct {
	created  int64
	packSize uint64
	blob     []byte // in the form of PackBlobs; empty unless the pack is in a blob
}

func key(prefix, processor, rest string) []byte {
	return append(codec.Text([]byte(prefix), processor), rest...)
}

func decodeHead(data []byte) head {
	r := codec.Reader{What: "stored commit", Rest: data}
	h := head{created: int64(r.Uint()), packSize: r.Uint()}
	h.blob = bytes.Clone(r.Rest)
	return h
}

func (h head) encode() []byte {
	return append(binary.AppendUvarint(binary.AppendUvarint(nil, uint64(h.created)), h.packSize), h.blob...)
}

func loadHead(view kv.View, processor, commit string) (head, bool) {
	if data, ok := view.Get(key(heads, processor, commit)); ok {
		return decodeHead(data), true
	}
	return head{}, false
}

// suffixes returns the rest of each key that has a prefix.
func suffixes(view kv.View, prefix []byte) (all []string) {
	for k := range view.Scan(prefix, kv.PrefixEnd(prefix)) {
		all = append(all, string(k[len(prefix):]))
	}
	return all
}

func commits(view kv.View, processor string) []string {
	return suffixes(view, key(heads, processor, ""))
}

func store(ctx *apply.Context, c *messages.StoreCode) (*messages.Reply, *messages.Error) {
	blobs := messages.UnpackBlobs(c.Blob)
	h, known := loadHead(ctx.Tx, c.Processor, c.Commit)
	record := key(records, c.Processor, c.Commit+c.Build)
	_, recorded := ctx.Tx.Get(record)
	addsRecord := len(c.Packages) > 0 && !recorded
	isUpload := c.Processor == messages.Uploads && ctx.Partition.Level >= messages.Level080 // its records name users
	switch {
	case ctx.Partition.Level < messages.LevelStoredCode || !isUpload && ctx.Processor(c.Processor).Config == nil:
		return nil, messages.Errorf(messages.Unavailable, op, c.Commit, "the processor is still being set up")
	case len(c.Commit) != hashLength || len(c.Build) > maxBuildKey || len(c.Pack) > messages.MaxInline || len(blobs) > 1:
		return nil, messages.Errorf(messages.Invalid, op, "", "internal error: the commit, its pack or its build is invalid")
	case len(c.Packages) > messages.MaxPackageRecord:
		return nil, messages.Errorf(messages.Invalid, op, c.Commit, "the list of packages is too large: %d bytes (limit %d)", len(c.Packages), messages.MaxPackageRecord)
	case !known && isUpload && len(commits(ctx.Tx, c.Processor)) >= MaxUploads:
		return nil, messages.Errorf(messages.Exhausted, op, c.Commit, "the network has too many recent uploads (limit %d)", MaxUploads)
	case !known && !isUpload && len(commits(ctx.Tx, c.Processor)) >= MaxCommits:
		return nil, messages.Errorf(messages.Exhausted, op, c.Commit, "the processor has too many stored commits (limit %d)", MaxCommits)
	case addsRecord && !isUpload && len(suffixes(ctx.Tx, key(records, c.Processor, c.Commit))) >= MaxBuilds:
		return nil, messages.Errorf(messages.Exhausted, op, c.Commit, "the commit has too many different builds (limit %d)", MaxBuilds)
	}
	if refusal := values.CheckPresent(ctx, op, c.GetCommit, blobs); refusal != nil {
		return nil, refusal
	}
	if !known || isUpload { // a deployment is about to use the upload
		h.created = ctx.Now
	}
	if addsRecord {
		ctx.Tx.Set(record, c.Packages)
	}
	switch {
	case h.packSize > 0:
	case len(blobs) > 0:
		h.packSize, h.blob = blobs[0].Size, c.Blob
		values.AddNames(ctx, blobs)
	case len(c.Pack) > 0:
		h.packSize = uint64(len(c.Pack))
		ctx.Tx.Set(key(packs, c.Processor, c.Commit), c.Pack)
	}
	ctx.Tx.Set(key(heads, c.Processor, c.Commit), h.encode())
	return &messages.Reply{}, nil
}

// Read returns what is stored for a commit.
func Read(view kv.View, q *messages.CodeQuery) *messages.StoredCode {
	h, _ := loadHead(view, q.Processor, q.Commit)
	record, _ := view.Get(key(records, q.Processor, q.Commit+q.Build))
	stored := &messages.StoredCode{PackSize: h.packSize, Packages: bytes.Clone(record)}
	if q.Pack {
		pack, _ := view.Get(key(packs, q.Processor, q.Commit))
		stored.Pack, stored.Blob = bytes.Clone(pack), h.blob
	}
	return stored
}

// Blobs returns the blobs of all packs in a partition.
func Blobs(view kv.View) (refs []messages.Reference) {
	for _, data := range view.Scan([]byte(heads), kv.PrefixEnd([]byte(heads))) {
		refs = append(refs, messages.UnpackBlobs(decodeHead(data).blob)...)
	}
	return refs
}
