package access

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// verbs lists the permissions for each operation on a kind of object. Any one in a list is enough.
// An empty list means that users cannot perform the operation.
type verbs struct {
	list, get, add, update, delete []Right
}

// kinds has an entry for each kind of object.
var kinds = map[messages.Kind]verbs{
	messages.Kind_KIND_QUEUE:     standardVerbs("QUEUE"),
	messages.Kind_KIND_SOCKET:    standardVerbs("SOCKET"),
	messages.Kind_KIND_PLUG:      standardVerbs("PLUG"),
	messages.Kind_KIND_ROLE:      readToListVerbs("ROLE"),
	messages.Kind_KIND_PRIVILEGE: readToListVerbs("PRIVILEGE"),
	messages.Kind_KIND_USER: {
		list: []Right{"LS_USERS", "READ_USER"}, get: []Right{"READ_USER", "LS_USER"},
		add: []Right{"ADD_USER"}, update: []Right{updateUser}, delete: []Right{"DELETE_USER"},
	},
	messages.Kind_KIND_TOKEN: {list: []Right{"READ_USER"}, get: []Right{"READ_USER"}, delete: []Right{updateUser}}, // created by AddToken
	messages.Kind_KIND_SECRET: {
		list: []Right{"LS_SECRETS", ReadSecret}, get: []Right{"LS_SECRETS", ReadSecret}, // the value itself is never returned
		add: []Right{"ADD_SECRET"}, update: []Right{"UPDATE_SECRET"}, delete: []Right{"DELETE_SECRET"},
	},
	// A sink gets the results of all the sockets that it names, whoever owns them.
	messages.Kind_KIND_SINK:   {list: []Right{"LS_SOCKETS", readSocket}, get: []Right{readSocket}, add: []Right{InitDB}, update: []Right{InitDB}, delete: []Right{InitDB}},
	messages.Kind_KIND_SOURCE: {list: []Right{"LS_SOCKETS", readSocket}, get: []Right{readSocket}, add: []Right{InitDB}, update: []Right{InitDB}, delete: []Right{InitDB}},
	messages.Kind_KIND_PROCESSOR: {
		list: []Right{"LS_PROCESSORS", ViewProcessor}, get: []Right{ViewProcessor, ViewProcessorConfig, ViewProcessorCode},
		add: []Right{"ADD_PROCESSOR"}, update: []Right{EditProcessorConfig}, delete: []Right{"DELETE_PROCESSOR"},
	},
	messages.Kind_KIND_TASK:       {list: []Right{"LS_PROCESSORS", ViewProcessorCode}, get: []Right{ViewProcessorCode}, update: []Right{EditProcessorCode}},
	messages.Kind_KIND_ARGUMENT:   {list: []Right{"LS_PROCESSORS", ViewProcessorCode}, get: []Right{ViewProcessorCode}, update: []Right{EditProcessorCode}},
	messages.Kind_KIND_NODE:       {list: []Right{"LS_NODES"}, get: []Right{"READ_NODE"}, add: []Right{"ADD_NODE"}, update: []Right{"UPDATE_NODE"}, delete: []Right{"DELETE_NODE"}},
	messages.Kind_KIND_JOIN_TOKEN: {list: []Right{"READ_NODE"}, get: []Right{"READ_NODE"}, add: []Right{"ADD_NODE"}, delete: []Right{"DELETE_NODE"}},
	messages.Kind_KIND_AGENT:      {list: []Right{"LS_AGENTS"}, get: []Right{"READ_AGENT"}},
	messages.Kind_KIND_WORKER:     {list: []Right{"LS_WORKERS"}, get: []Right{"READ_AGENT"}},
	messages.Kind_KIND_DEPLOYMENT: {list: []Right{"LS_WORKERS"}, get: []Right{"READ_AGENT"}},
	messages.Kind_KIND_SCHEDULER:  {list: []Right{"LS_SCHEDULERS"}, get: []Right{"READ_SCHEDULER"}, add: []Right{"ADD_SCHEDULER"}, update: []Right{"UPDATE_SCHEDULER"}, delete: []Right{"DELETE_SCHEDULER"}},
	messages.Kind_KIND_QUOTA:      {list: []Right{"LS_SCHEDULERS"}, get: []Right{"READ_SCHEDULER"}, add: []Right{All}, update: []Right{All}, delete: []Right{All}},
	messages.Kind_KIND_NETWORK:    {list: []Right{"READ_NODE"}, get: []Right{"READ_NODE"}, update: []Right{InitDB}},
}

// standardVerbs returns the verbs of a kind that has one permission per operation.
func standardVerbs(kind Right) verbs {
	v := readToListVerbs(kind)
	v.list = append(v.list, "LS_"+kind+"S")
	return v
}

// readToListVerbs returns the verbs of a kind whose listing requires the read permission.
func readToListVerbs(kind Right) verbs {
	return verbs{list: []Right{"READ_" + kind}, get: []Right{"READ_" + kind}, add: []Right{"ADD_" + kind}, update: []Right{"UPDATE_" + kind}, delete: []Right{"DELETE_" + kind}}
}

// ToList returns the permissions that each allow listing objects of a kind.
func ToList(kind messages.Kind) []Right { return kinds[kind].list }

// ToSee returns the permissions that each reveal that an object exists. A user who may act on an
// object must be able to name it.
func ToSee(kind messages.Kind) []Right {
	v := kinds[kind]
	all := slices.Concat(v.list, v.get, v.update, v.delete)
	switch kind {
	case messages.Kind_KIND_SOCKET, messages.Kind_KIND_QUEUE:
		return append(all, RunTask, CancelTask)
	case messages.Kind_KIND_PROCESSOR:
		return append(all, EditProcessorCode, StartProcessor, StopProcessor, PauseProcessor, ResumeProcessor, lockProcessor, unlockProcessor)
	}
	return all
}

// ToGet returns the permissions that each allow reading an object of a kind.
func ToGet(kind messages.Kind) []Right { return kinds[kind].get }

func get(m *messages.GetRequest) []Need {
	return []Need{{Any: kinds[m.Kind].get, Kind: m.Kind, Name: m.Name, Own: true}}
}

// listShards returns the needs of reading a processor, and those of the update that the request previews.
func listShards(m *messages.ListShardsRequest) []Need {
	needs := get(&messages.GetRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: m.Processor})
	if len(m.Fields) == 0 {
		return needs
	}
	return append(needs, update(&messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: m.Processor, Object: m.Object, Fields: m.Fields})...)
}

func inspect(m *messages.InspectRequest) []Need {
	if m.Of != "" {
		return []Need{on(messages.Kind_KIND_PROCESSOR, m.Of, ViewProcessorCode)}
	}
	// The request names a repository and no processor. Saved workflows are checked against the
	// signatures of their steps, and the errors describe these.
	needs := []Need{somewhere("ADD_PROCESSOR", EditProcessorCode)}
	for _, o := range m.Processor.GetOverrides() {
		needs = append(needs, onSteps(o.Code, readSocket, RunTask)...)
	}
	return needs
}

// upload returns the needs of a commit to the stored repository with the processor's name. m is nil until the
// request's query has been read.
func upload(m proto.Message) []Need {
	const kind = messages.Kind_KIND_PROCESSOR
	request, ok := m.(*messages.PrepareUploadRequest)
	if !ok {
		return nil
	}
	return []Need{{Kind: kind, Name: request.Processor, OnlyThen: true, Then: func(stored *messages.Object) []Need {
		if stored != nil {
			return []Need{on(kind, request.Processor, EditProcessorCode)}
		}
		return []Need{{Any: kinds[kind].add, Kind: kind, Name: request.Processor}}
	}}}
}

func create(m *messages.CreateRequest) []Need {
	return append(owner(m.Object.GetOwner()), markNew(add(m.Object), m.Object)...)
}

// add returns the needs of creating an object.
func add(o *messages.Object) []Need {
	every := func(string) bool { return true }
	return slices.Concat([]Need{{Any: kinds[o.GetKind()].add, Kind: o.GetKind(), Name: o.GetName()}}, connectionNeeds(o, every), effectsOfNew(o))
}

// connectionNeeds requires permissions on the objects that the set fields connect an object to. Calls later
// flow to them without another check.
func connectionNeeds(o *messages.Object, set func(field string) bool) (needs []Need) {
	for _, to := range []struct {
		field string
		kind  messages.Kind
		name  string
		right Right
	}{
		{"socket.processor", messages.Kind_KIND_PROCESSOR, o.GetSocket().GetProcessor(), EditProcessorConfig},
		{"socket.queue", messages.Kind_KIND_QUEUE, o.GetSocket().GetQueue(), "READ_QUEUE"},
		{"plug.source", messages.Kind_KIND_SOCKET, o.GetPlug().GetSource(), readSocket},
		{"plug.target", messages.Kind_KIND_SOCKET, o.GetPlug().GetTarget(), RunTask},
	} {
		if to.name != "" && set(to.field) {
			needs = append(needs, on(to.kind, to.name, to.right))
		}
	}
	if o.GetJoinToken() != nil { // a token opens its scheduler's secrets, whatever its name is
		needs = append(needs, everywhere("ADD_NODE"))
	}
	if t := o.GetJoinToken(); t.GetProcessor() != "" {
		needs = append(needs, deployExternal(t))
	}
	if o.GetQuota() != nil { // a quota can limit any processor, whatever the quota's name is
		needs = append(needs, everywhere(All))
	}
	// A processor can become the source of a stored repository's permissions, so deploying counts as editing.
	if name := messages.StoredName(o.GetProcessor().GetGitrepo()); name != "" && set("processor.gitrepo") {
		needs = append(needs, onRepository(name, EditProcessorCode)...)
	}
	needs = append(needs, appNeeds(o, set)...)
	if o.GetProcessor().GetPublicHooks() && set("processor.public_hooks") {
		needs = append(needs, everywhere(All))
	}
	needs = append(needs, sinkAddress(o.GetSink(), set)...)
	if name := o.GetSink().GetSecret(); name != "" && set("sink.secret") {
		needs = append(needs, on(messages.Kind_KIND_SECRET, name, ReadSecret))
	}
	var secrets []string
	if set("processor.secrets") {
		secrets = append(secrets, o.GetProcessor().GetSecrets()...)
	}
	if set("processor.secret_files") {
		secrets = append(secrets, o.GetProcessor().GetSecretFiles()...)
	}
	if set("processor.build_secrets") {
		secrets = append(secrets, o.GetProcessor().GetBuildSecrets()...)
	}
	for _, r := range o.GetNetwork().GetRepositories() {
		if r.GetSecret() != "" && set("network.repositories") {
			secrets = append(secrets, r.Secret)
		}
	}
	for _, text := range secrets {
		needs = append(needs, on(messages.Kind_KIND_SECRET, text[strings.IndexByte(text, '=')+1:], ReadSecret))
	}
	if privileges := o.GetProcessor().GetPrivileges(); len(privileges) > 0 && set("processor.privileges") {
		needs = append(needs, Need{Any: []Right{addPrivilege}, Gives: Grants(privileges)})
	}
	return needs
}

// appNeeds requires the permissions for the sockets and the queue that the network creates for an app.
// The app's code chooses the socket names, so any name with the prefix must be allowed.
func appNeeds(o *messages.Object, set func(field string) bool) (needs []Need) {
	p := o.GetProcessor()
	created := set("name") // an update cannot set the name
	if p == nil || created && !p.HasManifest() {
		return nil
	}
	if created && p.App == "" && !p.External {
		needs = append(needs, moduleSockets(p.AppPrefix, p.Module))
	} else if set("processor.app_prefix") {
		needs = append(needs, Need{Any: kinds[messages.Kind_KIND_SOCKET].add, Kind: messages.Kind_KIND_SOCKET, Name: p.AppPrefix + "*"})
	}
	if set("processor.app_queue") {
		queue := p.AppQueue
		if queue == "" {
			if queue = o.Name; !created {
				queue = "*"
			}
		}
		needs = append(needs, Need{Any: kinds[messages.Kind_KIND_QUEUE].add, Kind: messages.Kind_KIND_QUEUE, Name: queue}, on(messages.Kind_KIND_QUEUE, queue, "READ_QUEUE"))
	}
	return needs
}

// deployExternal requires the permissions to deploy a join token's processor, because its nodes can.
func deployExternal(t *messages.JoinToken) Need {
	const kind = messages.Kind_KIND_PROCESSOR
	return Need{Kind: kind, Name: t.Processor, OnlyThen: true, Then: func(stored *messages.Object) []Need {
		if stored != nil {
			return []Need{on(kind, stored.Name, EditProcessorCode), on(kind, stored.Name, StartProcessor)}
		}
		o := &messages.Object{Name: t.Processor, Kind: kind,
			Spec: &messages.Object_Processor{Processor: &messages.Processor{External: true, Auto: true, Scheduler: t.Scheduler}}}
		return markNew(add(o), o)
	}}
}

// moduleSockets requires the permission for the sockets that the network creates for a single module.
func moduleSockets(prefix, module string) Need {
	return Need{Any: kinds[messages.Kind_KIND_SOCKET].add, Kind: messages.Kind_KIND_SOCKET, Name: prefix + module + ".*"}
}

// managedNeeds extends the Need.Then of an update that lets the network create sockets under new names.
func managedNeeds(m *messages.UpdateRequest, others func(*messages.Object) []Need) func(*messages.Object) []Need {
	if !names(m, "processor.manage_sockets", "processor.module") {
		return others
	}
	return func(stored *messages.Object) (needs []Need) {
		if others != nil {
			needs = others(stored)
		}
		from := func(field string) *messages.Processor {
			if names(m, "processor."+field) {
				return m.Object.GetProcessor()
			}
			return stored.GetProcessor()
		}
		if !from("manage_sockets").GetManageSockets() {
			return needs
		}
		if !stored.GetProcessor().GetManageSockets() {
			queue := cmp.Or(from("app_queue").GetAppQueue(), stored.GetName())
			needs = append(needs, Need{Any: kinds[messages.Kind_KIND_QUEUE].add, Kind: messages.Kind_KIND_QUEUE, Name: queue}, on(messages.Kind_KIND_QUEUE, queue, "READ_QUEUE"))
		}
		return append(needs, on(m.Kind, m.Name, RunTask), moduleSockets(from("app_prefix").GetAppPrefix(), from("module").GetModule()))
	}
}

const (
	addPrivilege    Right = "ADD_PRIVILEGE"
	lockProcessor   Right = "LOCK_PROCESSOR"
	unlockProcessor Right = "UNLOCK_PROCESSOR"
)

// codeFields are the processor fields that determine which code runs.
var codeFields = []string{"gitrepo", "branch", "commit", "gittag", "module", "modulepath", "requirements", "build", "python", "overrides",
	"app", "app_options", "manage_sockets", "prune", "env", "build_secrets", "container_image", "container_command", "container_version", "use_container", "external", "edition", "upload"}

// apart is the processor field that isolates its functions from the node.
const apart = "apart"

// update returns the needs for the changed fields. A processor's code, its requested status and its
// other fields need different permissions.
func update(m *messages.UpdateRequest) []Need {
	needs := connectionNeeds(m.Object, func(field string) bool { return slices.Contains(m.Fields, field) })
	needs = append(needs, sinkSecretRemoval(m)...)
	if slices.Contains(m.Fields, "owner") {
		needs = append(needs, owner(m.Object.GetOwner())...)
	}
	if slices.Contains(m.Fields, "processor.privileges") && len(m.Object.GetProcessor().GetPrivileges()) == 0 { // without privileges, the processor may run everything that its owner may
		needs = append(needs, Need{Any: []Right{addPrivilege}, Gives: []Grant{{Right: RunTask}}})
	}
	var asked []Right
	for _, field := range m.Fields {
		if r := rightToChange(m, field[strings.LastIndexByte(field, '.')+1:]); !slices.Contains(asked, r) {
			asked = append(asked, r)
			need := on(m.Kind, m.Name, r)
			need.Own = r != All && m.Kind != messages.Kind_KIND_USER || !slices.ContainsFunc(m.Fields, func(f string) bool { return !slices.Contains(selfServiceFields, f) })
			need.Own = need.Own && r != lockProcessor && r != unlockProcessor // a lock also binds the owner
			needs = append(needs, need)
		}
	}
	if len(asked) > 0 {
		needs[len(needs)-1].Then = managedNeeds(m, effectsOnStored(m))
	}
	return append(needs, effectsOfUpdate(m)...)
}

// selfServiceFields are the fields that users may change on their own account.
var selfServiceFields = []string{"user.password", "user.email"}

// rightToChange returns the permission needed to change a field. The default is All.
func rightToChange(m *messages.UpdateRequest, field string) Right {
	switch {
	case m.Kind == messages.Kind_KIND_PROCESSOR && field == apart:
		return All
	case m.Kind == messages.Kind_KIND_NETWORK && field == "oidc": // the provider can make anyone an admin
		return All
	case m.Kind == messages.Kind_KIND_NETWORK && (field == "blob_store" || field == "blob_secret"): // the store receives every blob
		return All
	case m.Kind == messages.Kind_KIND_NETWORK && slices.Contains([]string{"backup_to", "backup_secret", "backup_recipients", "backup_keep"}, field): // a backup contains everything
		return All
	case m.Kind == messages.Kind_KIND_NODE && field == "enabled":
		return StartAgent
	case m.Kind == messages.Kind_KIND_PROCESSOR && field == "lock" && m.Object.GetProcessor().GetLock() == "":
		return unlockProcessor
	case m.Kind == messages.Kind_KIND_PROCESSOR && field == "lock":
		return lockProcessor
	case m.Kind == messages.Kind_KIND_PROCESSOR && slices.Contains(codeFields, field):
		return EditProcessorCode
	case m.Kind == messages.Kind_KIND_PROCESSOR && field == "requested_status":
		return cmp.Or(statuses[m.Object.GetRequestedStatus()], All)
	case len(kinds[m.Kind].update) > 0:
		return kinds[m.Kind].update[0]
	}
	return All
}

// statuses maps each requested processor status to its permission.
var statuses = map[string]Right{"running": StartProcessor, "stopped": StopProcessor, "paused": PauseProcessor}

// actions maps each Control action to its permissions.
var actions = map[string][]Right{
	"start": {StartProcessor}, "stop": {StopProcessor}, "pause": {PauseProcessor}, "resume": {ResumeProcessor},
	"restart":  {StartProcessor}, // plus EditProcessorCode if the branch has new commits
	"rollback": {EditProcessorCode},
}

func control(m *messages.ControlRequest) (needs []Need) {
	for _, r := range actions[m.Action] {
		needs = append(needs, on(messages.Kind_KIND_PROCESSOR, m.Processor, r))
	}
	if m.FollowSettings {
		needs = append(needs, on(messages.Kind_KIND_PROCESSOR, m.Processor, kinds[messages.Kind_KIND_SOCKET].update...))
	}
	return needs
}

// remove returns the needs of a deletion, which are stricter if calls are deleted with the object.
func remove(m *messages.DeleteRequest) []Need {
	needs := []Need{on(m.Kind, m.Name, kinds[m.Kind].delete...)}
	needs[0].NotSelf = m.Kind == messages.Kind_KIND_USER
	if m.Force {
		needs = append(needs, on(m.Kind, m.Name, CancelTask))
	}
	if m.Kind == messages.Kind_KIND_QUOTA {
		needs = append(needs, everywhere(All))
	}
	if m.NewOwner != "" { // the code of the deleted user's processors gets the new owner's permissions
		needs = append(needs, everywhere(All))
	}
	return needs
}
