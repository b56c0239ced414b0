package guard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/servers"
	"github.com/elasticcode/flow/messages"
)

// Name prefixes of a processor's two accounts. User names cannot contain spaces, so no user can own
// their calls.
const (
	functionsOf = "processor "
	callerOf    = "caller of "
)

// binding holds the implicit permissions of a processor's account.
type binding struct {
	processor string       // ID
	right     access.Right // permissions on the processor's sockets
	runsAs    *identity    // the account can run whatever this identity can; may be nil
	runsOwn   bool         // it can run its own sockets instead, in a restricted pool and on external nodes

	// On a worker node of a restricted pool, the account can read only the calls that the node is running.
	restricted bool
	node       messages.NodeID // the worker node that uses the account; empty on a server
}

// allows reports whether the binding grants a permission on a subject, and why.
func (b *binding) allows(right access.Right, s subject, own bool) (ok bool, why string) {
	switch {
	case b == nil:
	case b.readsOnlyLeased(s) && right == b.right:
		return s.leased, "the call is running on this node"
	case b.runsOwn && s.processor == b.processor && right == access.RunTask:
		return true, "the socket belongs to the same processor"
	case right == b.right && s.processor == b.processor:
		return true, "the socket belongs to the same processor"
	case right == access.RunTask && b.runsAs != nil:
		return b.runsAs.may(right, s, own)
	}
	return false, ""
}

// readsOnlyLeased reports whether b, which may be nil, needs a lease to read a call of its processor.
func (b *binding) readsOnlyLeased(s subject) bool {
	return b != nil && b.restricted && b.node != "" && s.processor == b.processor
}

// runsFunctionsOf reports whether b, which may be nil, belongs to the functions of a processor.
func (b *binding) runsFunctionsOf(processor string) bool {
	return b != nil && b.processor == processor && b.right == "READ_SOCKET"
}

// accountOf returns a processor's account with one permission on its sockets.
func accountOf(prefix string, o *messages.Object, right access.Right) *identity {
	name := prefix + o.Name
	if len(name) > rpc.MaxOwner {
		name = prefix + o.Id
	}
	return &identity{Name: name, since: o.Created, bound: &binding{processor: o.Id, right: right}}
}

// functions returns the account of a processor's functions. They can read their sockets' calls in
// order to continue those runs.
// external means that an external node uses the account, which it can also do while git code serves.
func (p *policy) functions(view kv.View, o *messages.Object, external bool) *identity {
	who := accountOf(functionsOf, o, "READ_SOCKET")
	who.bound.restricted = pools.IsRestricted(view, servers.SchedulerOf(o))
	who.bound.runsOwn = who.bound.restricted || external || o.GetProcessor().RunsExternally()
	if privileges := accounts.PrivilegesOf(view, o); len(privileges) > 0 || who.bound.runsOwn {
		who.Grants = access.Grants(privileges)
	} else {
		who.bound.runsAs = p.account(view, o.Owner, o.OwnedSince())
	}
	return who
}

// asWorker returns the identity behind a worker token.
func (g *Guard) asWorker(p *policy, c *caller) (who *identity, err error) {
	if w := cmp.Or(c.forwarded, g.workers.find(c.token)); w != nil {
		err = g.config.Model.View(context.Background(), func(view kv.View, _ uint64) error {
			o, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, w.processor)
			if !ok || w.node != nil && !w.node.Runs(view, o) {
				return nil
			}
			external := w.node != nil && w.node.External != nil && w.node.External(view)
			// An admin's code that runs as the node's OS user has that identity even without the
			// token, and programs rely on this.
			if who = p.functions(view, o, external); c.local && who.bound.runsAs != nil && !o.GetProcessor().Apart {
				who = g.localUser()
			}
			if who.worker = w; w.node != nil && who.bound != nil {
				who.bound.node = w.node.ID
			}
			return nil
		})
	}
	if who == nil && err == nil {
		err = rpc.Unauthenticated{Refusal: messages.Errorf(messages.Denied, "call", "", "the token is not valid here: it belongs to a worker that has exited or runs on another node").
			WithHint("inside a function, send FLOW_TOKEN only to the address in FLOW_API; for other programs, create a token with `flowcli token add`")}
	}
	return who, err
}

// grantHint returns a hint on how to get a permission.
func (who *identity) grantHint(right access.Right, names []string) string {
	if who.Narrowed(right, names...) {
		return "use a token that allows it: flowcli token add -n " + string(right)
	}
	to := "-u " + who.Name
	if processor, ok := strings.CutPrefix(who.Name, functionsOf); ok {
		to = "-p " + processor
	} else if who.bound != nil {
		return "a processor's password only allows calling that processor's sockets; use a token from `flowcli login`"
	}
	return fmt.Sprintf("ask a user who can grant permissions to run: flowcli add privilege %s -n %s%s", to, right, onNames(names))
}

// allowCode rejects a change to a processor's code if the caller lacks its secrets or privileges,
// which the new code would get.
func (g *Guard) allowCode(ctx context.Context, who *identity, need access.Need) error {
	return g.config.Model.View(ctx, func(view kv.View, _ uint64) error {
		o, _ := model.Get(view, need.Kind, need.Name)
		if task := o.GetTask(); task != nil {
			o, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, task.Processor)
		} else if at := strings.LastIndexByte(need.Name, '.'); need.Kind == messages.Kind_KIND_TASK && at > 0 {
			o, _ = model.Get(view, messages.Kind_KIND_PROCESSOR, need.Name[:at]) // a new function, named PROCESSOR.FUNCTION
		}
		lacks := func(right access.Right, names []string, what string) error {
			return messages.Errorf(messages.Denied, "change the code of", "processor "+o.Name, "permission denied: this code has access to %s; to change the code, %s needs the permission %s", what, who.Name, right).
				WithHint("%s", who.grantHint(right, names))
		}
		for _, name := range secrets.SecretsOf(view, o) {
			if secret, found := model.Get(view, messages.Kind_KIND_SECRET, name); found && !who.mayOn(view, secret, access.ReadSecret) {
				return lacks(access.ReadSecret, []string{name}, "the secret "+name)
			}
		}
		for _, grant := range access.Grants(accounts.PrivilegesOf(view, o)) {
			if !who.Within(grant) {
				return lacks(grant.Right, strings.Fields(grant.On), "the privilege "+grant.String())
			}
		}
		return nil
	})
}

// LendsKeys reports whether the node may use its OS user's files and keys to read a repository for the
// caller. It does for admins, and for callers who can already see the code of a processor from that
// repository. For a stored repository, it reports whether the caller may view the repository's code.
func (g *Guard) LendsKeys(ctx context.Context, repository string) (ok bool) {
	g.catchUp(ctx) // also for the list of repositories, which the node reads next
	who := g.restricted(ctx)
	if who == nil {
		return true
	}
	if _, builtin := messages.BuiltinOf(repository); builtin { // all connections of a kind have the same address
		return false
	}
	_ = g.config.Model.View(ctx, func(view kv.View, _ uint64) error { // a model that cannot be read allows nothing
		if name := messages.StoredName(repository); name != "" {
			s, _ := repositorySubject(view, name)
			ok = who.mayViewCode(s)
			return nil
		}
		ok = slices.ContainsFunc(model.Processors(view), func(o *messages.Object) bool {
			p := o.GetProcessor() // nobody has checked that the author of an upload may read its path
			return p.Gitrepo == repository && !p.BuiltinEcho && p.Upload == "" && who.mayOn(view, o, access.ViewProcessorCode, access.EditProcessorCode)
		})
		return nil
	})
	return ok
}

// Shown returns a function that copies an object without the fields that the caller may not view.
func (g *Guard) Shown(ctx context.Context) func(kv.View, *messages.Object) *messages.Object {
	return g.restricted(ctx).shown
}

func (who *identity) shown(view kv.View, o *messages.Object) *messages.Object {
	if who == nil || o.GetProcessor() == nil && o.GetTask() == nil {
		return o
	}
	return access.Viewed(o, who.mayOn(view, o, access.ViewProcessorCode, access.EditProcessorCode), who.mayOn(view, o, access.ViewProcessorConfig, access.EditProcessorConfig))
}
