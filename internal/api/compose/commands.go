package compose

import (
	"cmp"
	"slices"

	"github.com/google/uuid"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

const resolvedCommit = "processor.resolved_commit"

// code is the result of inspecting a repository.
type code = messages.InspectResponse

// fresh returns the object that results from a change. New references are names.
func (c *Change) fresh() (*messages.Object, []string, error) {
	var o *messages.Object
	words := c.Words
	if c.Action == Add {
		o = &messages.Object{Name: c.Name, Kind: c.Kind, RequestedStatus: "running", Enabled: true}
		words = sectionOf(c.Kind).words
	} else {
		o = proto.CloneOf(c.Before.stored)
	}
	var fields []string
	for _, w := range words {
		value := c.After.get(w)
		if w.form == asSink {
			var err error
			if value, err = Unmasked(reading, lineOf(c.Line), value, o); err != nil {
				return nil, nil, err
			}
		}
		if err := w.write(o, value); err != nil {
			return nil, nil, messages.Errorf(messages.Invalid, reading, lineOf(c.Line), "%v", err)
		}
		if !slices.Contains(fields, w.field) {
			fields = append(fields, w.field)
		}
		if w.form == asConcurrency && o.GetProcessor().Auto {
			fields = append(fields, "processor.auto")
		}
	}
	if p := o.GetProcessor(); p != nil && c.rereadsRepository() && !p.External && !p.BuiltinEcho {
		keepsUpload := c.upload == nil && c.Action == Alter && p.SameSource(c.Before.stored.GetProcessor())
		if upload := *cmp.Or(c.upload, new(string)); !keepsUpload && upload != p.Upload {
			p.Upload, fields = upload, append(fields, "processor.upload")
		}
	}
	return o, fields, nil
}

// rereadsRepository reports whether a change of a processor resolves its branch, tag or commit.
func (c *Change) rereadsRepository() bool {
	return c.Action != Alter || slices.ContainsFunc(c.Words, func(w word) bool { return w.code && w.field != "processor.overrides" })
}

// reads returns what a change needs to inspect in a repository, or nil. A code override keeps the
// running commit.
func (c *Change) reads(o *messages.Object) *messages.Processor {
	p := o.GetProcessor()
	if c.Kind != messages.Kind_KIND_PROCESSOR || c.Action == Remove || c.Action == Left || p.GetExternal() || p.GetBuiltinEcho() && len(p.Overrides) == 0 {
		return nil
	}
	if c.Action == Alter && !slices.ContainsFunc(c.Words, func(w word) bool { return w.code }) {
		return nil
	}
	p = proto.CloneOf(p)
	if !c.rereadsRepository() {
		if p.Commit = messages.RepositoryCommit(p.ResolvedCommit); p.CanaryRun != nil && p.Serving.Gitrepo == p.Gitrepo {
			p.Commit = messages.RepositoryCommit(p.Serving.Commit)
		}
	}
	return p
}

// commands returns the commands that apply a change.
func (c *Change) commands(owner, document string, found *code) ([]*messages.ModelChange, error) {
	if c.Action == Remove {
		return []*messages.ModelChange{{Expect: c.Before.stored.Version,
			Change: &messages.ModelChange_Delete{Delete: &messages.Delete{Kind: c.Kind, Name: c.Before.stored.Id}}}}, nil
	}
	o, fields, err := c.fresh()
	if err != nil {
		return nil, err
	}
	var functions []*messages.Function
	if found != nil {
		o.GetProcessor().ResolvedCommit, o.GetProcessor().CommitEdition, functions = found.Commit, found.Edition, found.Functions
		fields = append(fields, resolvedCommit)
	}
	if c.Action == Alter {
		return []*messages.ModelChange{update(&messages.Update{Kind: c.Kind, Name: o.Id, Object: o, Fields: fields, Expect: c.Before.stored.Version, Functions: functions,
			Declared: c.Kind == messages.Kind_KIND_SOURCE})}, nil
	}
	o.Id, o.Owner, o.Document = uuid.NewString(), owner, document
	if p := o.GetProcessor(); p != nil && c.After.Values["concurrency"] == "" {
		p.Concurrency = 0 // the model chooses the default from the code
	}
	all := []*messages.ModelChange{{Change: &messages.ModelChange_Create{Create: &messages.Create{Object: o, Functions: functions}}}}
	if !o.Enabled { // new objects always start enabled
		all = append(all, update(&messages.Update{Kind: c.Kind, Name: o.Id, Object: o, Fields: []string{"enabled"}}))
	}
	return all, nil
}

func update(m *messages.Update) *messages.ModelChange {
	return &messages.ModelChange{Change: &messages.ModelChange_Update{Update: m}}
}

// follow moves plugs that use their target's queue to the target's new queue.
func follow(now *Document, changes []*Change) (all []*messages.ModelChange) {
	moved, normalize := map[string]bool{}, map[string]bool{}
	for _, c := range changes {
		requeued := slices.ContainsFunc(c.Words, func(w word) bool { return w.name == "queue" })
		switch {
		case c.Kind == messages.Kind_KIND_PLUG && (requeued || c.Action == Remove):
			normalize[c.Name] = true
		case c.Kind == messages.Kind_KIND_SOCKET && c.Action == Alter && requeued:
			moved[c.Name] = true
		}
	}
	for _, o := range now.Objects {
		if o.Kind == messages.Kind_KIND_PLUG && moved[o.Values["to"]] && o.Values["queue"] == "" && !normalize[o.Name] {
			all = append(all, update(&messages.Update{Kind: o.Kind, Name: o.stored.Id, Fields: []string{"plug.queue"},
				Object: &messages.Object{Spec: &messages.Object_Plug{Plug: &messages.Plug{}}}}))
		}
	}
	return all
}
