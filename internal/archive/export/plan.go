package export

import (
	"context"
	"io"
	"maps"
	"slices"

	"github.com/elasticcode/flow/internal/node/query/selection"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/shard"
	"github.com/elasticcode/flow/messages"
)

const op = "export"

// Source has partitions that do not change.
type Source interface {
	selection.Querier
	// OpenBlob returns an error of kind Gone if the blob has no intact copy.
	OpenBlob(context.Context, messages.GroupID, messages.Reference) (io.ReadCloser, error)
}

// Plan is a request that was checked against the model.
type Plan struct {
	Groups  []messages.GroupID // the partitions that the export reads
	Network *messages.Object
	Class   *selection.Class // set if the export has only actors of this class

	request  *messages.ExportDataRequest
	selected *selection.Selection
	classes  []*selection.Class

	spansTime bool // it reads several shards of a processor, each at its own time
}

// NewPlan checks a request.
func NewPlan(view kv.View, m *messages.ExportDataRequest) (*Plan, error) {
	hasCalls := len(m.Ids)+len(m.Actors) > 0 || m.Tag != ""
	if m.All == (hasCalls || m.Class != "") {
		return nil, messages.Errorf(messages.Invalid, op, "", "select either everything, or call IDs, a tag, actors or a class")
	}
	s, err := selection.Parse(view, op, m)
	if err != nil {
		return nil, err
	}
	p := &Plan{Groups: s.Groups, request: m, selected: s}
	id, _, _ := model.Network(view)
	p.Network, _ = model.Get(view, messages.Kind_KIND_NETWORK, id)
	if m.All {
		p.classes = allClasses(view)
	} else if s.Class != nil {
		p.classes = []*selection.Class{s.Class}
	}
	if !m.All && !hasCalls {
		p.Class, p.Groups = s.Class, shard.All(s.Class.Processor.GetProcessor())
	}
	p.spansTime = p.readsShards(view)
	return p, nil
}

// readsShards reports whether the export can have data of a processor with shards.
func (p *Plan) readsShards(view kv.View) bool {
	processors := store.All(view, messages.Kind_KIND_PROCESSOR)
	if p.Class != nil {
		processors = []*messages.Object{p.Class.Processor}
	}
	return slices.ContainsFunc(processors, func(o *messages.Object) bool { return shard.IsSharded(o.GetProcessor()) })
}

func allClasses(view kv.View) (all []*selection.Class) {
	for after := ""; ; {
		processors, _ := model.List(view, messages.Kind_KIND_PROCESSOR, model.Filter{}, after, 0)
		for _, o := range processors {
			for _, name := range classes.Classes(view, o.Id) {
				all = append(all, &selection.Class{Processor: o, Name: name, Route: model.ClassRoute(view, o, name)})
			}
		}
		if len(processors) < messages.MaxPageRows {
			return all
		}
		after = processors[len(processors)-1].Id
	}
}

// CheckShards returns an error if an export could miss or repeat an actor. If another read of the shards may
// succeed, because an actor was just changing its shard, the error satisfies shard.IsMoving.
func (p *Plan) CheckShards(ctx context.Context, from selection.Querier) error {
	exported := p.classes
	if !p.request.All {
		exported = p.selected.Classes()
	}
	for _, c := range exported {
		survey, err := c.Survey(ctx, from, op)
		if err != nil {
			return err
		}
		if !survey.Consistent {
			return shard.Unsettled(op, c.FullName()).WithCode(messages.ErrorCode_ACTOR_MOVING)
		}
		if surplus := survey.Surplus; surplus != 0 {
			return messages.Errorf(messages.Conflict, op, "class "+c.FullName(), "the numbers of actors that its shards have sent and received differ by %d, so actors may be missing or repeated", max(surplus, -surplus))
		}
	}
	return nil
}

// Write sends the export in pieces, which send must not keep. The partitions are as of a time in Unix
// microseconds, or later.
func (p *Plan) Write(ctx context.Context, from Source, time int64, send func(*messages.ExportPiece) error) error {
	if err := p.CheckShards(ctx, from); err != nil {
		return err
	}
	w := newWriter(from, send, &messages.ExportSummary{Time: time, Network: p.Network.GetName(), SpansTime: p.spansTime})
	w.omitsRelayed = p.request.All
	if err := p.selected.FindCalls(ctx, selection.Snapshots{Querier: from}, nil); err != nil {
		return err
	}
	if err := p.writeActors(ctx, w); err != nil {
		return err
	}
	if err := p.writeCalls(ctx, w); err != nil {
		return err
	}
	w.summary.Unmatched = p.unmatched()
	return w.finish()
}

func (p *Plan) writeActors(ctx context.Context, w *writer) error {
	for _, c := range p.classes {
		err := c.Scan(ctx, w.from, p.selected.Where, func(a *messages.ActorData, _ int64) error {
			if p.selected.Names(c, a.ActorId) {
				return nil
			}
			return w.actor(ctx, c, a)
		})
		if err != nil {
			return err
		}
	}
	for _, named := range p.selected.Actors {
		if named.Processor == nil {
			continue
		}
		err := named.Read(ctx, w.from, []string{named.ID}, nil, func(a *messages.ActorData, _ int64) error { return w.actor(ctx, named.Class, a) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *Plan) writeCalls(ctx context.Context, w *writer) error {
	if p.request.All {
		return selection.Scan(ctx, w.from, p.Groups, &messages.ErasableQuery{All: true}, func(_ messages.GroupID, page *messages.ErasablePage) error {
			for _, c := range page.Calls {
				if err := w.call(ctx, messages.CallIDFrom(c.Id)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	for _, id := range slices.SortedFunc(maps.Keys(p.selected.Calls), selection.CompareIDs) {
		if err := w.call(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// unmatched returns the selectors that found nothing, which may have been mistyped.
func (p *Plan) unmatched() (all []string) {
	for _, id := range p.selected.Named {
		if p.selected.Calls[id] == nil {
			all = append(all, "call "+id.String())
		}
	}
	for _, a := range p.selected.Actors {
		if !a.Found {
			all = append(all, "actor "+a.Prefixes[0]+"/"+a.ID)
		}
	}
	if p.request.Tag != "" && len(p.selected.Calls) == 0 {
		all = append(all, "tag "+p.request.Tag)
	}
	return all
}

// Backup is a Source that also has the model.
type Backup interface {
	Source
	Model(read func(kv.View) error) error
}

// FromBackup checks a request against a backup, and sends the export as Write does.
func FromBackup(ctx context.Context, from Backup, time int64, m *messages.ExportDataRequest, send func(*messages.ExportPiece) error) error {
	var p *Plan
	err := from.Model(func(view kv.View) (err error) {
		p, err = NewPlan(view, m)
		return err
	})
	if err != nil {
		return err
	}
	p.spansTime = false // the partitions of a backup are consistent
	return p.Write(ctx, from, time, send)
}
