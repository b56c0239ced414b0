package controller

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/conc/wake"
	"github.com/elasticcode/flow/internal/node/codestore"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/runner"
	"github.com/elasticcode/flow/internal/node/secrets"
	"github.com/elasticcode/flow/internal/shardquery"
	modelsecrets "github.com/elasticcode/flow/internal/state/model/secrets"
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

type packKey struct{ processor, commit string }

// packTask is the progress of storing one commit.
type packTask struct {
	done  bool
	pause time.Duration // after the latest failure
	due   time.Time
}

// Packer stores the packs of deployed commits. It runs on every server, because after a force push
// any of them can have the only copy.
type Packer struct {
	Model     *replica.Model
	Router    *cluster.Router
	Secrets   *secrets.Keyring
	CodeStore *codestore.Store
	TestClock bool
	Pack      func(ctx context.Context, repository, commit string, fetch bool, to io.Writer) error
	Log       *slog.Logger

	tasks  map[packKey]*packTask // since the last review
	pinned map[string]bool       // the processors whose pins were read since then
	fetch  bool                  // whether to fetch the commits that this server lacks
}

// Run stores packs until ctx is cancelled.
func (p *Packer) Run(ctx context.Context) {
	if p.Pack == nil || p.TestClock {
		return
	}
	review := time.NewTicker(packReview)
	defer review.Stop()
	p.tasks, p.pinned = map[packKey]*packTask{}, map[string]bool{}
	for ctx.Err() == nil {
		changed := p.Model.Changed()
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
			p.fetch = p.Router.Here().Leads(messages.Meta) == nil // the server that deployed a commit may be gone
		}
	}
}

// storeAll stores the commits that are due, and reports whether none is left.
func (p *Packer) storeAll(ctx context.Context) bool {
	all, err := replica.Read(p.Model, deployedCode)
	complete := err == nil
	for _, d := range all {
		o, done := d.processor, true
		if o.GetProcessor().RunsExternally() { // no node can build its earlier commits
			continue
		}
		if !p.pinned[o.Id] {
			response, err := shardquery.Gather(ctx, p.Router.Query, o.GetProcessor(), &messages.QueryRequest{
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
func (p *Packer) storeIfDue(ctx context.Context, o *messages.Object, code *messages.Code) bool {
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
	err := p.store(ctx, o, key, code)
	if err != nil && task.pause > 0 && ctx.Err() == nil { // the first attempt can reach the partition before the processor
		p.Log.Warn("cannot store a deployed commit", "processor", o.Name, "commit", key.commit, "error", err)
	}
	task.done, task.pause = err == nil, max(4*task.pause, packPause)
	task.due = time.Now().Add(task.pause)
	return task.done
}

// store stores a commit's pack, unless there is one or this server cannot create it.
func (p *Packer) store(ctx context.Context, o *messages.Object, key packKey, code *messages.Code) error {
	ctx, cancel := context.WithTimeout(ctx, packTimeout)
	defer cancel()
	stored, err := p.CodeStore.Query(ctx, o.GetProcessor(), &messages.CodeQuery{Processor: key.processor, Commit: key.commit})
	if err != nil || stored.PackSize > 0 {
		return err
	}
	if code.Upload != "" {
		if err = p.CodeStore.CopyUpload(ctx, o, key.commit); err == nil {
			p.Log.Info("stored a deployed commit", "commit", key.commit)
		}
		return err
	}
	address := code.Gitrepo
	if modelsecrets.NamesProcessor(address) {
		if address, err = p.Model.AddressToRead(address); err != nil {
			return err
		}
	}
	opened, err := runner.SealedSource{Unseal: p.Secrets.Unseal}.Open(ctx, &messages.Processor{Gitrepo: address})
	if err != nil {
		return err
	}
	pack, to := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { to.CloseWithError(p.Pack(ctx, opened.Gitrepo, key.commit, p.fetch, to)) })
	size, err := p.CodeStore.PutPack(ctx, o.GetProcessor(), &messages.StoreCode{Processor: key.processor, Commit: key.commit}, pack)
	pack.Close()
	if writer.Wait(); err == nil && size > 0 {
		p.Log.Info("stored a deployed commit", "commit", key.commit, "bytes", size)
	}
	return err
}
