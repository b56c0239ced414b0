package guard

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// subject is the target of a permission check.
type subject struct {
	title     string   // for display, such as "socket billing.pay"
	names     []string // its own name and its processor's
	owner     string
	processor string // processor ID of a socket or call; otherwise empty
	made      int64  // Unix microseconds
	there     bool
	seen      bool // the caller may know that it exists
	hangs     bool // for a call, the caller owns its socket

	leased   bool // the caller's worker node is running the call; set only if binding.readsOnlyLeased
	workflow bool // permissions are checked on the sockets of its tree
}

// checkNeeds returns an error unless the caller meets all needs of a request.
func (g *Guard) checkNeeds(ctx context.Context, who *identity, needs []access.Need) error {
	for _, need := range needs {
		if need.Repository {
			if err := g.checkRepository(ctx, who, need); err != nil {
				return err
			}
			continue
		}
		if need.Class != "" {
			if err := g.checkClass(ctx, who, need); err != nil {
				return err
			}
			continue
		}
		var err error
		if !need.OnlyThen {
			err = g.has(ctx, who, need)
		}
		if err == nil && need.Name != "" && slices.Equal(need.Any, []access.Right{access.EditProcessorCode}) {
			err = g.allowCode(ctx, who, need)
		}
		if err == nil && len(need.Gives) > 0 {
			err = who.covers("grant permissions", "", need.Gives)
		}
		if err == nil && need.Then != nil {
			err = g.checkDependentNeeds(ctx, who, need)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkDependentNeeds checks the needs that depend on the stored object.
func (g *Guard) checkDependentNeeds(ctx context.Context, who *identity, need access.Need) error {
	g.catchUp(ctx) // an outdated copy of the object could need less
	var stored *messages.Object
	err := g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		stored, _ = model.Get(view, need.Kind, need.Name)
		return nil
	})
	if err != nil {
		return err
	}
	return g.checkNeeds(ctx, who, need.Then(stored))
}

// checkAnyName checks a need that a permission on any one name satisfies.
func (g *Guard) checkAnyName(ctx context.Context, who *identity, need access.Need) error {
	right := need.Any[0]
	if slices.ContainsFunc(need.Any, who.HasSomewhere) {
		return nil
	}
	if right == access.RunTask && who.TokenHasSomewhere(right) {
		// Owners and the accounts of processors run sockets without a grant.
		runsOwn, err := perIdentity(ctx, g, who, func(r *reading) *cache[identityAt, *bool] { return &r.runsAny }, func(view kv.View) *bool {
			mayRun := func(o *messages.Object) bool { return who.mayOn(view, o, right) }
			found, _ := model.ListSeen(view, messages.Kind_KIND_SOCKET, model.Filter{}, mayRun, "", 1)
			return new(len(found) > 0)
		})
		if err != nil || *runsOwn {
			return err
		}
	}
	return messages.Errorf(messages.Denied, verbOf(right), "", "permission denied: %s has not been granted the permission %s", who.Name, right).
		WithHint("%s", who.grantHint(right, nil))
}

// isSelf reports whether a need concerns the caller's own account, and the token allows it.
func (who *identity) isSelf(need access.Need) bool {
	switch {
	case !need.Own:
		return false
	case need.Kind == messages.Kind_KIND_TOKEN: // every token can revoke itself
		return who.token != nil && need.Name == who.token.Name
	}
	return need.Kind == messages.Kind_KIND_USER && need.Name == who.Name && (need.Self || who.tokenAllows(need.Any, who.Name))
}

// tokenAllows reports whether the caller's token allows one of the permissions on a name.
func (who *identity) tokenAllows(rights []access.Right, name string) bool {
	return slices.ContainsFunc(rights, func(right access.Right) bool { return !who.Narrowed(right, name) })
}

// keeps reports whether an owner can use a permission: it is not revoked, and the token allows it.
func (who *identity) keeps(right access.Right, names ...string) bool {
	return who.Lost(right, names...) == nil && !who.Narrowed(right, names...)
}

// owns reports whether the caller's user owns an object, whatever the token allows.
func (who *identity) owns(o *messages.Object) bool {
	return o.Owner == who.Name && o.OwnedSince() >= who.since
}

// has returns an error unless the caller meets a need.
func (g *Guard) has(ctx context.Context, who *identity, need access.Need) error {
	if need.Answers {
		return g.answers(ctx, who, need)
	}
	if g.mayRunCached(ctx, who, need) || need.OwnFunctions && who.bound.readsActorsOf(need.Name) {
		return nil
	}
	rights := need.Any
	if len(rights) == 0 {
		rights = []access.Right{access.All}
	}
	for _, right := range rights {
		if ok, _ := who.Has(right); ok {
			return nil
		}
	}
	if who.isSelf(need) && !need.NotSelf {
		return nil
	}
	if need.Somewhere {
		return g.checkAnyName(ctx, who, need)
	}
	if need.Run != "" {
		return g.joins(ctx, who, need.Run)
	}
	s, err := g.subjectOf(ctx, who, need)
	if err != nil {
		return err
	}
	if s.workflow {
		return g.checkWorkflow(ctx, who, need, s)
	}
	why := ""
	for _, right := range rights {
		ok, reason := who.may(right, s, need.Own && (!need.NotSelf || !slices.Contains(s.names, who.Name)))
		if ok {
			return nil
		}
		why = cmp.Or(why, reason) // the hint also names the first permission
	}
	return refusal(who, access.Need{Any: rights, Kind: need.Kind}, s, why)
}

// refusal returns the error for a missing permission.
func refusal(who *identity, need access.Need, s subject, why string) error {
	right := need.Any[0]
	if !s.seen && need.Kind != messages.Kind_KIND_USER && !strings.HasPrefix(string(right), "ADD_") && s.title != "" {
		return messages.Errorf(messages.NotFound, "find", s.title, "not found, or you do not have permission to see it")
	}
	return messages.Errorf(messages.Denied, verbOf(right), s.title, "%s", why).
		WithHint("%s", who.grantHint(right, s.names))
}

// may reports whether the caller has a permission on a subject, and why. If own is true, the owner
// needs no grant.
func (who *identity) may(right access.Right, s subject, own bool) (ok bool, why string) {
	owns := own && s.owner == who.Name && s.made >= who.since && s.there || s.hangs
	if owns && who.keeps(right, s.names...) {
		return true, who.Name + " owns " + s.title
	}
	if owns && who.Lost(right, s.names...) == nil {
		return false, "the token of " + who.Name + " does not allow " + string(right) + " on " + s.title
	}
	if ok, why := who.bound.allows(right, s, own); ok {
		return true, why
	}
	return who.Has(right, s.names...)
}

// mayOn reports whether the caller owns an object or has one of the permissions on it.
func (who *identity) mayOn(view kv.View, o *messages.Object, rights ...access.Right) bool {
	s := objectSubject(view, o)
	return slices.ContainsFunc(rights, func(right access.Right) bool {
		ok, _ := who.may(right, s, true)
		return ok
	})
}

func objectSubject(view kv.View, o *messages.Object) subject {
	return subject{names: namesOf(view, o), owner: o.Owner, processor: o.GetSocket().GetProcessor(), made: o.OwnedSince(), there: true}
}

// verbOf returns the verb that describes a permission in errors.
func verbOf(right access.Right) string {
	word, _, _ := strings.Cut(strings.ToLower(string(right)), "_")
	switch word {
	case "ls":
		return "list"
	case "view":
		return "read"
	case "edit":
		return "update"
	case "all", "db":
		return "change"
	}
	return word
}

func onNames(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return " --on '" + names[0] + "'"
}

// subjectOf resolves the target of a permission check.
func (g *Guard) subjectOf(ctx context.Context, who *identity, need access.Need) (s subject, err error) {
	if need.OnProcessor {
		return g.processorOfCall(ctx, who, need.Call)
	}
	if need.Call != "" {
		return g.callOf(ctx, who, need.Call)
	}
	if need.Kind == messages.Kind_KIND_UNSPECIFIED {
		return s, nil
	}
	s.title, s.names = need.Kind.Word()+" "+need.Name, []string{need.Name}
	if need.New != nil {
		return subject{title: need.Kind.Word() + " " + need.New[0], names: need.New, owner: who.Name, made: who.since, there: true, seen: true}, nil
	}
	err = g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		if o, ok := model.Get(view, need.Kind, need.Name); ok {
			title := s.title
			s = objectSubject(view, o)
			if s.title, s.seen = title, o.Kind == messages.Kind_KIND_NETWORK || sees(view, who, o); s.seen {
				s.title = need.Kind.Word() + " " + o.Name // the request may have used its ID
			}
		}
		return nil
	})
	return s, err
}

func (g *Guard) callOf(ctx context.Context, who *identity, id string) (s subject, err error) {
	s.title = "call " + id
	c, err := g.config.Call(ctx, id)
	switch {
	case errors.Is(err, messages.NotFound):
		return s, nil
	case err != nil:
		return s, err
	}
	s.names, s.owner, s.made, s.there = []string{c.Name}, c.Owner, c.Received, true
	s.seen = s.owner == who.Name && s.made >= who.since
	if c.Socket == messages.WorkflowSocket { // the sender chooses its name, and patterns are not meant to match its socket's
		s.workflow, s.names = true, nil
	}
	err = g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		// The name may now belong to another user's socket.
		if o, ok := model.Get(view, messages.Kind_KIND_SOCKET, messages.OwnerSocket(c.Socket)); ok && !s.workflow {
			s.names, s.processor = namesOf(view, o), o.GetSocket().Processor
			s.hangs = who.owns(o)
		}
		return nil
	})
	if err == nil && who.bound.readsOnlyLeased(s) && !s.seen { // an owner needs no lease
		s.leased, err = g.config.Holds(ctx, who.bound.node, messages.CallIDFrom(c.Id))
	}
	if ok, _ := who.may("READ_SOCKET", s, false); ok || s.hangs {
		s.seen = true
	}
	return s, err
}

// processorOfCall returns a call as a subject that only permissions on its processor apply to.
func (g *Guard) processorOfCall(ctx context.Context, who *identity, id string) (subject, error) {
	s, err := g.callOf(ctx, who, id)
	if err != nil || s.workflow {
		return s, err
	}
	s.names, s.hangs = nil, false
	if o := g.processor(s.processor); o != nil {
		s.names, s.hangs = []string{o.Name}, who.owns(o)
	}
	return s, nil
}

// namesOf returns the names that patterns are matched against: an object's own and its processor's.
func namesOf(view kv.View, o *messages.Object) []string {
	names := []string{o.Name}
	if task, ok := model.Get(view, messages.Kind_KIND_TASK, o.GetArgument().GetTask()); ok {
		return append(names, namesOf(view, task)...)
	}
	for _, id := range []string{o.GetSocket().GetProcessor(), o.GetTask().GetProcessor(), o.GetWorker().GetProcessor(), o.GetDeployment().GetProcessor()} {
		if processor, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, id); id != "" && ok {
			names = append(names, processor.Name)
		}
	}
	return names
}

// sees reports whether the caller may know that an object exists.
func sees(view kv.View, who *identity, o *messages.Object) bool {
	rights := access.ToSee(o.Kind)
	if o.Kind == messages.Kind_KIND_NETWORK || o.Kind == messages.Kind_KIND_USER && o.Name == who.Name {
		return who.tokenAllows(rights, o.Name)
	}
	return who.mayOn(view, o, rights...)
}
