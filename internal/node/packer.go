package node

import (
	"bytes"
	"context"
	"time"

	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

const (
	// packPause is the minimum time between two searches for new commits.
	packPause = time.Second
	// packReview is how often a server checks all deployed and pinned commits again.
	packReview = 10 * time.Minute
	// packTimeout limits the time to store one commit.
	packTimeout = 5 * time.Minute
)

// packer stores the packs of deployed commits. It runs on every server, because after a force push
// any of them can have the only copy.
type packer struct {
	*Node
	tasks  map[packKey]*packTask // since the last review
	pinned map[string]bool       // the processors whose pins were read since then
	fetch  bool                  // whether to fetch the commits that this server lacks
}

type packKey struct{ processor, commit string }

// packTask is the progress of storing one commit.
type packTask struct {
	done  bool
	pause time.Duration // after the latest failure
	due   time.Time
}

func (n *Node) storePacks(ctx context.Context) {
	if n.code.pack == nil || n.config.TestClock {
		return
	}
	review := time.NewTicker(packReview)
	defer review.Stop()
	p := packer{Node: n, tasks: map[packKey]*packTask{}, pinned: map[string]bool{}}
	for ctx.Err() == nil {
		changed := n.changes.changed()
		var again <-chan time.Time
		if !p.storeAll(ctx) {
			again = time.After(packPause)
		}
		p.fetch = false
		wake.After(ctx, packPause)
		select {
		case <-ctx.Done():
		case <-changed:
		case <-again:
		case <-review.C:
			clear(p.tasks)
			clear(p.pinned)
			p.fetch = n.router.Here().Leads(messages.Meta) == nil // the server that deployed a commit may be gone
		}
	}
}

// storeAll stores the commits that are due, and reports whether none is left.
func (p *packer) storeAll(ctx context.Context) bool {
	all, err := see(p.Node, deployedCode)
	complete := err == nil
	for _, d := range all {
		o, done := d.processor, true
		if o.GetProcessor().RunsExternally() { // no node can build its earlier commits
			continue
		}
		if !p.pinned[o.Id] {
			response, err := p.router.Query(ctx, &messages.QueryRequest{Group: o.GetProcessor().Partition,
				Query: &messages.QueryRequest_Pins{Pins: &messages.PinsQuery{Processor: o.Id}}})
			done = err == nil
			for _, pin := range response.GetPins() {
				d.codes = append(d.codes, pin.Code)
			}
		}
		for _, code := range d.codes {
			done = p.storeIfDue(ctx, o, code) && done
		}
		p.pinned[o.Id], complete = done, complete && done
	}
	return complete
}

// storeIfDue calls store with exponential backoff, and reports whether it has succeeded.
func (p *packer) storeIfDue(ctx context.Context, o *messages.Object, code *messages.Code) bool {
	if code.GetGitrepo() == "" || code.Commit == "" {
		return true
	}
	key := packKey{o.Id, messages.RepositoryCommit(code.Commit)}
	if p.tasks[key] == nil {
		p.tasks[key] = new(packTask)
	}
	task := p.tasks[key]
	if task.done || time.Now().Before(task.due) {
		return task.done
	}
	err := p.store(ctx, messages.GroupID(o.GetProcessor().Partition), key, code.Gitrepo)
	if err != nil && task.pause > 0 && ctx.Err() == nil { // the first attempt can reach the partition before the processor
		p.log.Warn("cannot store a deployed commit", "processor", o.Name, "commit", key.commit, "error", err)
	}
	task.done, task.pause = err == nil, max(4*task.pause, packPause)
	task.due = time.Now().Add(task.pause)
	return task.done
}

// store stores a commit's pack, unless there is one or this server cannot create it.
func (p *packer) store(ctx context.Context, group messages.GroupID, key packKey, address string) error {
	ctx, cancel := context.WithTimeout(ctx, packTimeout)
	defer cancel()
	stored, err := p.queryCode(ctx, group, &messages.CodeQuery{Processor: key.processor, Commit: key.commit})
	if err != nil || stored.PackSize > 0 {
		return err
	}
	if model.NamesProcessor(address) {
		if address, err = p.addressToRead(address); err != nil {
			return err
		}
	}
	opened, err := sealedSource{unseal: p.Unseal}.open(ctx, &messages.Processor{Gitrepo: address})
	if err != nil {
		return err
	}
	pack, err := p.code.pack(ctx, opened.Gitrepo, key.commit, p.fetch)
	if err != nil || pack == nil {
		return err
	}
	command := &messages.StoreCode{Processor: key.processor, Commit: key.commit, Pack: pack}
	if len(pack) > messages.MaxInline {
		ref, release, err := p.blobs.Put(ctx, group, bytes.NewReader(pack), uint64(len(pack)))
		if err != nil {
			return err
		}
		defer release()
		refs := []messages.Reference{ref}
		if err := p.blobs.Bring(ctx, group, refs); err != nil {
			return err
		}
		command.Pack, command.Blob = nil, messages.PackBlobs(refs)
	}
	if err = p.proposeCode(ctx, group, command); err == nil {
		p.log.Info("stored a deployed commit", "commit", key.commit, "bytes", len(pack))
	}
	return err
}
