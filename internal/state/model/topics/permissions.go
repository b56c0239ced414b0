package topics

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/pools"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/messages"
)

// The API cannot check what code declares, because only a worker knows that. So the model remembers who has
// deployed the code, and checks that user's permissions when it applies the manifest.

const deployersPrefix = "m/deployer/"

const (
	addQueue   access.Right = "ADD_QUEUE"
	readSocket access.Right = "READ_SOCKET"
)

func deployerKey(processor string) []byte { return store.Path(deployersPrefix, processor) }

// RecordDeployer notes who has changed a processor's code or variables. before is nil for a new processor. The
// same user's later changes replace the token, but an administrator's restart or new variable approves nothing.
func RecordDeployer(c apply.Context, before, o *messages.Object, by *messages.By) {
	if !Enabled(c) {
		return
	}
	if c.Batch() != nil {
		by = c.Batch().By
	}
	old, p := before.GetProcessor(), o.GetProcessor()
	isPending := old.GetServing() != nil || before.GetStatus() == store.Failed // its manifest may have been refused
	changed := before == nil || !deployed.SameCode(deployed.CodeOf(old), deployed.CodeOf(p)) || !slices.Equal(old.Env, p.Env) && (by.GetLimited() || !isPending)
	switch last := store.ReadRecord(c, deployerKey(o.Id), new(messages.Deployer)); {
	case !changed && last.User != by.GetUser():
	case by.GetLimited():
		token := store.Load(c, messages.Kind_KIND_TOKEN, by.Token)
		c.Set(deployerKey(o.Id), store.Encode(&messages.Deployer{User: by.User, Privileges: token.GetToken().GetPrivileges()}))
	default:
		store.DropRecord(c, deployerKey(o.Id))
	}
}

// allow rejects a deployment that lacks a permission on a topic.
func allow(view kv.View, op string, processor *messages.Object, right access.Right, verb, name string) *messages.Error {
	who, grantee := accountOf(view, processor)
	if who == nil {
		return nil
	}
	if ok, _ := who.Has(right, name); ok {
		return nil
	}
	return messages.Errorf(messages.Denied, op, processor.Name, "to %s topic %s, %s needs the permission %s", verb, name, who.Name, right).
		WithHint("ask a user who can grant permissions to run: flowcli add privilege %s -n %s --on '%s'", grantee, right, name)
}

// accountOf returns whose permissions a processor's manifest needs, and the flag that grants some. It returns nil
// if the manifest may do everything. The nodes of an external processor or a restricted scheduler can report any
// manifest, so only the processor's own privileges count for them.
func accountOf(view kv.View, processor *messages.Object) (who *access.User, grantee string) {
	if store.NetworkObject(view).GetNetwork().GetAccess() != store.Closed || runsOnlyInServers(view, processor) {
		return nil, ""
	}
	if p := processor.GetProcessor(); p.External || pools.IsRestricted(view, store.SchedulerName(processor)) {
		return &access.User{Name: "processor " + processor.Name, Grants: access.Grants(p.Privileges)}, "-p " + processor.Name
	}
	if _, isLimited := view.Get(deployerKey(processor.Id)); !isLimited {
		return nil, ""
	}
	deployer := store.ReadRecord(view, deployerKey(processor.Id), new(messages.Deployer))
	who = &access.User{Name: deployer.User, Only: access.Grants(deployer.Privileges)}
	if user := store.Named(view, messages.Kind_KIND_USER, deployer.User); user.GetEnabled() {
		roles := map[string]*messages.Role{}
		for _, name := range user.GetUser().Roles {
			roles[name] = store.Named(view, messages.Kind_KIND_ROLE, name).GetRole()
		}
		who.Grants, who.Revoked = access.GrantsOf(user.GetUser(), roles), access.Grants(user.GetUser().Revoked)
	}
	return who, "-u " + deployer.User
}

// runsOnlyInServers reports whether only embedded servers bring a processor's code. They already have all data.
func runsOnlyInServers(view kv.View, processor *messages.Object) (found bool) {
	for _, node := range store.AllNodes(view) {
		if node.GetNode().External.GetProcessor() == processor.Id {
			if found = !node.IsWorkerNode(); !found {
				return false
			}
		}
	}
	return found
}
