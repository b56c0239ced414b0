package compose

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

const (
	composing    = "compose"
	maxReads     = 4 // repositories read concurrently
	maxQuestions = 16
	maxEntry     = messages.MaxEntryBytes - 1<<10 // leaves space for the log's overhead
)

// plan holds the changes of a document, ready to be proposed.
type plan struct {
	request  *messages.ComposeRequest
	document *Document
	changes  []*Change
	reads    map[Reference]*messages.Processor // repository contents, by change
	entry    *messages.ApplyChanges
	warnings []string
	accounts bool // the caller may read users and roles

	readable func(*messages.Object) bool // nil if the caller may read everything; valid during compare
}

func (p *plan) warn(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(p.warnings, text) {
		p.warnings = append(p.warnings, text)
	}
}

// prepare compares a document with the current state. It reads any repositories it needs, and then
// compares again. The last comparison uses a single snapshot, on which the changes are also dry-run.
func (s *Service) prepare(ctx context.Context, m *messages.ComposeRequest, owner string) (*plan, error) {
	wanted, err := Read(m.Text)
	if err != nil {
		return nil, err
	}
	sealed := map[string]string{} // an address is encrypted once, so that its processors still name the same repository
	for _, o := range wanted.Objects {
		if address := o.Values[gitrepo]; o.Kind == messages.Kind_KIND_PROCESSOR && address != "" {
			if sealed[address] == "" {
				if sealed[address], err = s.network.SealAddress(ctx, address); err != nil {
					return nil, err
				}
			}
			o.Values[gitrepo] = sealed[address]
		}
	}
	found := map[string]*code{}
	for {
		p := &plan{request: m, document: wanted, accounts: s.network.SeesAccounts(ctx)}
		var lacking []*messages.Processor
		err := s.network.Latest(ctx, func(view kv.View, applied uint64) (err error) {
			p.readable = s.network.Readable(ctx, view)
			lacking, err = s.compare(p, view, applied, owner, found)
			return err
		})
		// The trial run sees the whole model, and its errors and warnings describe other teams' objects.
		if p.readable != nil && len(lacking) == 0 && len(p.entry.GetChanges()) > 0 {
			if denied := s.network.Allow(ctx, p.entry); denied != nil {
				return nil, denied
			}
		}
		if err == nil && len(lacking) == 0 {
			err = s.checkOverrides(ctx, p, found)
		}
		if err != nil || len(lacking) == 0 {
			return p, err
		}
		if err := s.read(ctx, lacking, found); err != nil {
			return nil, err
		}
	}
}

// checkOverrides checks the new code of each processor that a plan changes.
func (s *Service) checkOverrides(ctx context.Context, p *plan, found map[string]*code) error {
	for _, c := range p.changes {
		if read := p.codeOf(c, found); c.Action == Alter && read != nil { // a quick plan reads no code
			if err := s.network.CheckOverrides(ctx, c.Before.stored, p.reads[c.Reference], read.Commit); err != nil {
				return err
			}
		}
	}
	return nil
}

// compare fills in a plan, or returns the code that must be read first.
func (s *Service) compare(p *plan, view kv.View, applied uint64, owner string, found map[string]*code) (lacking []*messages.Processor, err error) {
	now, wanted := Describe(view).only(p.readable), &Document{Name: p.document.Name, Remove: p.document.Remove, Partial: p.document.Partial}
	if !p.accounts {
		now = now.withoutAccounts()
	}
	for _, o := range p.document.Objects { // Diff assigns missing names
		wanted.Objects = append(wanted.Objects, &Object{Reference: o.Reference, Values: o.Values})
	}
	if p.changes, err = Diff(now, wanted, p.request.Prune); err != nil {
		return nil, err
	}
	if p.request.Update {
		p.changes = sortChanges(append(p.changes, branches(now, wanted, p.changes)...))
	}
	p.reads, p.entry = map[Reference]*messages.Processor{}, &messages.ApplyChanges{}
	var going []*messages.ModelChange // after its outgoing plugs
	for _, c := range slices.Clone(p.changes) {
		if c.Action == Left {
			continue
		}
		if upload, ok := p.request.Uploads[c.Name]; ok {
			c.upload = &upload
		}
		if c.Action != Remove {
			o, _, err := c.fresh()
			if err != nil {
				return nil, err
			}
			if err := s.network.CheckSchedule(composing, o); err != nil {
				return nil, err
			}
			if code := c.reads(o); code != nil {
				p.reads[c.Reference] = code
				if found[keyOf(code)] == nil && code.BuiltinEcho {
					found[keyOf(code)] = inspectLocally(code, now.index(), wanted.index())
				}
				if found[keyOf(code)] == nil {
					lacking = append(lacking, code)
					continue
				}
				if !p.keep(c, found[keyOf(code)]) {
					continue
				}
				if c.Action == Alter {
					if err := s.network.CheckEdition(view, c.Before.stored, code.Edition, found[keyOf(code)]); err != nil {
						return nil, err
					}
				}
			}
		}
		if p.request.Quick {
			continue
		}
		commands, err := c.commands(owner, p.document.Name, p.codeOf(c, found))
		if err != nil {
			return nil, err
		}
		for _, command := range commands {
			if gone := command.GetDelete(); gone != nil {
				gone.Force = p.request.Force
			}
			if update := command.GetUpdate(); slices.Contains(update.GetFields(), resolvedCommit) {
				update.AcceptChanges = p.request.AcceptChanges
			}
		}
		if c.Action == Remove && c.Kind != messages.Kind_KIND_PLUG {
			going = append(going, commands...)
			continue
		}
		p.entry.Changes = append(p.entry.Changes, commands...)
		p.entry.Adds = p.entry.Adds || c.Action == Add
	}
	if p.request.Quick || len(lacking) > 0 {
		if p.request.Quick {
			lacking = nil
		}
		return lacking, nil
	}
	p.entry.Changes = slices.Concat(p.entry.Changes, follow(now, p.changes), going)
	return nil, s.try(p, now, view, applied)
}

// branches returns the unchanged processors whose branch may have new commits.
func branches(now, wanted *Document, changes []*Change) (again []*Change) {
	there := now.index()
	for _, o := range wanted.Objects {
		before := there[Reference{Kind: o.Kind, Name: o.Name}]
		known := slices.ContainsFunc(changes, func(c *Change) bool { return c.Kind == o.Kind && c.Name == o.Name })
		if o.Kind == messages.Kind_KIND_PROCESSOR && before != nil && !known && o.Values["builtin_echo"] != "true" && !before.stored.GetProcessor().GetExternal() {
			branch, _ := sectionOf(o.Kind).find("branch")
			again = append(again, &Change{Reference: o.Reference, Action: Alter, Before: before, After: o, Words: []word{branch}})
		}
	}
	return again
}

// keep reports whether rereading a branch found anything new. If not, the change is a no-op.
func (p *plan) keep(c *Change, found *code) bool {
	if c.Action != Alter || len(c.Words) != 1 || c.Words[0].name != "branch" || c.Before.get(c.Words[0]) != c.After.get(c.Words[0]) {
		return true
	}
	if found.Commit != c.Before.stored.GetProcessor().ResolvedCommit {
		c.commit = found.Commit
		return true
	}
	p.changes = slices.DeleteFunc(p.changes, func(other *Change) bool { return other == c })
	return false
}

func (p *plan) codeOf(c *Change, found map[string]*code) *code {
	if code := p.reads[c.Reference]; code != nil {
		return found[keyOf(code)]
	}
	return nil
}

// keyOf returns the cache key of a repository read. The deployed code is part of it, because it can decide the edition.
func keyOf(p *messages.Processor) string {
	b, _ := proto.MarshalOptions{Deterministic: true}.Marshal(&messages.Processor{Gitrepo: p.Gitrepo, Branch: p.Branch, Commit: p.Commit, Gittag: p.Gittag, Upload: p.Upload,
		Module: p.Module, App: p.App, Modulepath: p.Modulepath, Python: p.Python, Overrides: p.Overrides,
		Edition: p.Edition, ResolvedCommit: p.ResolvedCommit, CommitEdition: p.CommitEdition, Serving: p.Serving,
		UseContainer: p.UseContainer, ContainerImage: p.ContainerImage, ContainerVersion: p.ContainerVersion})
	return string(b)
}

// try dry-runs the changes on a temporary state and checks the result.
func (s *Service) try(p *plan, now *Document, view kv.View, applied uint64) error {
	if len(p.entry.Changes) == 0 {
		return nil
	}
	if err := s.network.CheckLevel(view, p.entry); err != nil {
		return err
	}
	command, err := messages.NewCommand(p.entry)
	if err != nil {
		return err
	}
	if len(command.Body) > maxEntry {
		return p.tooLargeError(len(command.Body))
	}
	over := kv.NewOverlay(view)
	result, err := model.Machine{Supports: messages.FeatureLevel}.Apply(over, applied+1, time.Now().UnixMicro(), command)
	if err != nil {
		return err
	}
	if err := result.Reply.GetError().Err(); err != nil {
		return p.located(err)
	}
	p.addCascaded(now, Describe(over))
	s.look(p, over)
	return nil
}

// addCascaded adds the objects that forced deletions also remove, such as other users' plugs.
func (p *plan) addCascaded(now, after *Document) {
	left, told := after.index(), map[Reference]bool{}
	for _, c := range p.changes {
		told[Reference{Kind: c.Kind, Name: c.Name}] = c.Action == Remove
	}
	for _, o := range now.Objects {
		if key := (Reference{Kind: o.Kind, Name: o.Name}); left[key] == nil && !told[key] {
			p.changes = append(p.changes, &Change{Reference: key, Action: Remove, Before: o})
		}
	}
	p.changes = sortChanges(p.changes)
}

// tooLargeError returns an error that says where a document exceeds one log entry.
func (p *plan) tooLargeError(size int) error {
	sum, last := 0, ""
	for _, one := range p.entry.Changes {
		if sum += proto.Size(one) + 4; sum > maxEntry {
			break
		}
		if made := one.GetCreate().GetObject(); made != nil {
			last = made.Kind.Word() + " " + made.Name
		}
	}
	return messages.Errorf(messages.Exhausted, composing, p.document.Name, "the changes are too large to apply at once: %d KiB (limit %d KiB)", size>>10, maxEntry>>10).
		WithHint("move everything after %s into a second compose file, and apply it next", last)
}

// located adds the position in the document to an error.
func (p *plan) located(err error) error {
	var e *messages.Error
	if !asError(err, &e) {
		return err
	}
	for _, c := range p.changes {
		if c.Line > 0 && e.Subject == c.Name {
			named := *e
			named.Subject = fmt.Sprintf("%s (line %d)", e.Subject, c.Line)
			return &named
		}
	}
	return err
}

// held returns errors for changes that would delete objects with pending calls.
func (s *Service) held(ctx context.Context, changes []*Change) (refusals []error) {
	going := map[string]bool{}
	for _, c := range changes {
		if c.Action == Remove && c.Kind == messages.Kind_KIND_SOCKET {
			going[c.Name] = true
		}
	}
	found := make([]error, len(changes))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(maxQuestions)
	for i, c := range changes {
		socket := c.Kind == messages.Kind_KIND_SOCKET
		if c.Action != Remove || !socket && !(c.Kind == messages.Kind_KIND_PLUG && !going[c.Before.Values["to"]]) {
			continue
		}
		g.Go(func() error {
			found[i] = s.network.RefuseHeld(ctx, "remove", c.Before.stored)
			return nil
		})
	}
	_ = g.Wait() // the results are in found
	return slices.DeleteFunc(found, func(err error) bool { return err == nil })
}
