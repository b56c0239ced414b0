package apps

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model/apply"
	"github.com/elasticcode/flow/internal/state/model/capacity"
	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/model/values"
	"github.com/elasticcode/flow/messages"
)

// An app's tasks are known only after a worker has imported it. Agents report its manifest until the
// model has applied one for that revision. The entry that applies it also makes the code serve.

const (
	EnvField          = "processor.env"
	buildSecretsField = "processor.build_secrets"
)

// appFields are the processor fields that need LevelApps.
var appFields = []string{"processor.app", "processor.app_options", "processor.app_prefix", "processor.app_queue", "processor.prune", EnvField, buildSecretsField}

// KnowsApps returns an error below LevelApps, where older nodes would ignore apps and variables.
func KnowsApps(view kv.View, op, subject string) *messages.Error {
	if level := store.FeatureLevel(view); level < messages.LevelApps {
		return messages.Errorf(store.LowLevelKind(level), op, subject, "the network is at feature level %d, but apps, --env and --build-secret need level %d", level, messages.LevelApps).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// CheckApp validates a processor's app, variables and build secrets.
func CheckApp(c Context, op string, o *messages.Object) *messages.Error {
	if store.FeatureLevel(c) < messages.LevelApps {
		return nil
	}
	p := o.GetProcessor()
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, o.Name, format, args...)
	}
	switch isGo := p.App == messages.AppGo && store.FeatureLevel(c) >= messages.LevelGoApps; {
	case !slices.Contains([]string{"", messages.AppPython, messages.AppDjango, messages.AppCelery, messages.AppNodeJS}, p.App) && !isGo:
		return invalid("unknown kind of app %q", p.App).WithHint("use %s, %s, %s or %s", messages.AppPython, messages.AppDjango, messages.AppCelery, messages.AppNodeJS)
	case p.App != "" && (p.BuiltinEcho || len(p.Overrides) > 0 && store.FeatureLevel(c) < messages.LevelProjects):
		return invalid("an app cannot have code overrides").WithHint("commit the change to the repository")
	case len(strings.Join(p.Env, "")) > messages.MaxEnv:
		return messages.Errorf(messages.Exhausted, op, o.Name, "the environment variables are too large (limit %d bytes)", messages.MaxEnv)
	}
	if refusal := checkManaged(op, o); refusal != nil {
		return refusal
	}
	if refusal := secrets.Normalize(c, op, o, p.BuildSecrets); refusal != nil {
		return refusal
	}
	seen := map[string]bool{}
	for _, text := range slices.Concat(p.Secrets, p.SecretFiles) {
		variable, _, _ := strings.Cut(text, "=")
		seen[variable] = true
	}
	for _, text := range p.Env {
		switch variable, value, ok := strings.Cut(text, "="); {
		case !ok || !secrets.VariableName.MatchString(variable) || strings.Contains(value, "\x00"):
			return invalid("invalid environment variable %q", variable).WithHint("write VARIABLE=VALUE")
		case strings.HasPrefix(variable, secrets.OwnedVariables):
			return invalid("variable %s is reserved: names that start with %s are set by the node", variable, secrets.OwnedVariables)
		case seen[variable]:
			return invalid("variable %s is set twice", variable).WithHint("check --env, --env-file and --secret")
		default:
			seen[variable] = true
		}
	}
	return nil
}

// CheckUpdate is CheckApp for an update. A change of variables replaces the workers.
func CheckUpdate(c Context, op string, o *messages.Object, fields []string) *messages.Error {
	if slices.ContainsFunc(fields, func(field string) bool { return slices.Contains(appFields, field) }) {
		if refusal := KnowsApps(c, op, o.Name); refusal != nil {
			return refusal
		}
	}
	if refusal := checkManagedUpdate(c, op, o, fields); refusal != nil {
		return refusal
	}
	before := store.Load(c, o.Kind, o.Id).GetProcessor()
	if (before.App == "") != (o.GetProcessor().App == "") && !before.External {
		return messages.Errorf(messages.Conflict, op, o.Name, "a processor that runs a single module cannot be changed to run an app, or vice versa").WithHint("delete the processor, or choose another name")
	}
	if !slices.Equal(before.Env, o.GetProcessor().Env) || slices.Contains(fields, buildSecretsField) {
		o.GetProcessor().SecretsChanged = c.Index()
	}
	return CheckApp(c, op, o)
}

// ReportedApp applies the manifest in a deployment's report, and keeps code from serving if its manifest has
// not been applied. reported has already copied the report into the deployment.
func ReportedApp(c Context, o, processor *messages.Object, r *messages.DeploymentReport) {
	p, d := processor.GetProcessor(), o.GetDeployment()
	if !p.HasManifest() || p.RunsExternally() || processor.Status == store.Deleting || store.FeatureLevel(c) < messages.LevelApps {
		return
	}
	pending, current := p.Serving != nil, r.GetManifest().GetRevision() == p.AppRevision()
	current = current || plant.On(plant.StaleManifestWins) && r.Manifest != nil
	refusal := ""
	if p.ManifestRevision != p.AppRevision() && current && (!pending || d.NextStatus == store.Ready) {
		refusal = offerManifest(c, processor, r.Manifest)
	}
	applied := p.ManifestRevision == p.AppRevision()
	switch {
	case applied && !pending && o.Status == store.Running && r.ManifestDigest != "" && r.ManifestDigest != p.ManifestDigest:
		o.Message = store.LastOf(strings.TrimSpace(o.Message + "\nthe app declares other tasks or settings on node " + d.Hostname + "; the first report is in use"))
	case applied:
	case refusal != "" && (p.Proven || !pending):
		rejectDeployment(o, p, refusal)
	case pending && d.NextStatus == store.Ready && !AwaitsReview(c, processor) && deployed.StagedManifest(c, processor).Held == nil:
		d.NextStatus = store.Building
	case pending:
	case !p.Proven && o.Status == store.Running:
		o.Status, d.Running = store.Starting, 0
	}
}

// rejectDeployment records in a deployment why its manifest is rejected. Code that serves continues
// with the existing sockets.
func rejectDeployment(o *messages.Object, p *messages.Processor, refusal string) {
	if d := o.GetDeployment(); p.Proven {
		d.NextStatus, d.NextMessage = store.Failed, refusal
	} else {
		o.Status, o.Message, d.Running = store.Failed, refusal, 0
	}
}

// Removal says how a manifest treats the sockets of the functions that it lacks.
type Removal struct {
	retired []string // functions that keep their sockets
	force   bool     // the other sockets lose their plugs and pending calls
	Keep    bool     // all of them keep their sockets
}

// applyManifest reconciles an app's tasks and sockets with a manifest, or changes nothing. While the
// update is held, it only checks the manifest and stores it.
func applyManifest(c Context, processor *messages.Object, m *messages.Manifest, how Removal) *messages.Error {
	over := kv.NewOverlay(c)
	all := apply.Fork(c, over, &apply.Batch{})
	if refusal := FollowManifest(all, processor, m, how); refusal != nil {
		return refusal
	}
	if deployed.IsHeld(processor.GetProcessor()) {
		return holdManifest(c, processor, m)
	}
	all.SettleBatch()
	apply.Commit(c, over)
	DropReview(c, processor.Id)
	p := processor.GetProcessor()
	if p.Serving == nil { // otherwise the code does not serve yet
		values.Commit(c, processor)
	}
	p.ManifestRevision, p.ManifestDigest, p.Warnings = m.Revision, m.Digest, m.Warnings
	capacity.ChooseAppConcurrency(c, p, m)
	c.Save(processor)
	return nil
}

func FollowManifest(c Context, processor *messages.Object, m *messages.Manifest, how Removal) *messages.Error {
	const op = "deploy app"
	if refusal := sharedlimits.CheckManifest(c, op, processor, m); refusal != nil {
		return refusal
	}
	now := WithPrefix(processor, m.Sockets)
	return topics.Deploy(c, op, processor, &messages.Manifest{Functions: m.Functions, Sockets: now.Sockets}, func() *messages.Error {
		return followSockets(c, op, processor, m, now, how)
	})
}

// followSockets reconciles an app's tasks and sockets with a manifest. now has its sockets by their full names.
func followSockets(c Context, op string, processor *messages.Object, m, now *messages.Manifest, how Removal) *messages.Error {
	before := deployed.DeclaredSettings(c, processor.Id)
	retire := deployed.RetiredByRollback
	if !how.Keep {
		if refusal := pruneSockets(c, op, processor, m.Functions, before, deployed.SocketsByName(now), how); refusal != nil {
			return refusal
		}
		retire = deployed.RetiredFunctions // a socket that is being deleted keeps its task until its partition has removed it
	}
	functions := slices.Concat(m.Functions, retire(c, processor.Id, m.Functions))
	if refusal := c.CheckFunctions(op, processor, functions); refusal != nil {
		return refusal
	}
	c.ReplaceFunctions(processor, functions)
	return declareSockets(c, op, processor, now, before)
}

// WithPrefix returns a manifest that has only sockets, by their full names.
func WithPrefix(processor *messages.Object, sockets []*messages.AppSocket) *messages.Manifest {
	m := &messages.Manifest{}
	for _, s := range sockets {
		m.Sockets = append(m.Sockets, &messages.AppSocket{Name: processor.GetProcessor().AppPrefix + s.Name, Socket: s.Socket})
	}
	return m
}

// declareSockets creates or updates the sockets of a manifest, and stores their declarations.
func declareSockets(c Context, op string, processor *messages.Object, now *messages.Manifest, before map[string]*messages.Socket) *messages.Error {
	for _, s := range now.Sockets {
		if refusal := checkModuleSocket(op, processor, s.Name); refusal != nil {
			return refusal
		}
		if refusal := DeclareSocket(c, op, processor, s, before[s.Name]); refusal != nil {
			return refusal
		}
	}
	c.Set(store.DeclaredKey(processor.Id), store.Encode(now))
	return nil
}

// pruneSockets deletes the sockets that a manifest no longer declares, or whose function it lacks.
func pruneSockets(c Context, op string, processor *messages.Object, functions []*messages.Function, before, now map[string]*messages.Socket, how Removal) *messages.Error {
	names := deployed.FunctionNames(functions)
	gone := slices.DeleteFunc(store.Referring(c, store.ReferenceTo(processor), messages.Kind_KIND_SOCKET), func(o *messages.Object) bool {
		_, served := slices.BinarySearch(names, o.GetSocket().Function)
		return o.Status == store.Deleting || store.IsExpected(c, o) || slices.Contains(how.retired, o.GetSocket().Function) || served && (before[o.Name] == nil || now[o.Name] != nil)
	})
	if len(gone) > 0 && !deployed.Prunes(c, processor) {
		return messages.Errorf(messages.Conflict, op, processor.Name, "the new code has no tasks for these existing sockets: %s", store.Listed(store.NamesOf(gone))).
			WithHint("to delete them, run: flowcli spawn -n %s --prune", processor.Name)
	}
	for _, o := range gone {
		if refusal := c.CheckUnplugged("delete socket", o, how.force); refusal != nil {
			return refusal.WithHint("delete the plugs first")
		}
		c.DeleteSocket(o, how.force)
	}
	return nil
}

func socketClashHint(processor *messages.Object) string {
	if processor.GetProcessor().RunsExternally() {
		return "delete that socket, rename the function, or give a new app a prefix: flowcli spawn -n " + processor.Name + " --prefix NAME"
	}
	return "delete that socket, or use --prefix NAME to get different socket names"
}

// DeclareSocket creates a socket, or updates the settings that still have their declared values.
// before is the previous declaration, or nil.
func DeclareSocket(c Context, op string, processor *messages.Object, declared *messages.AppSocket, before *messages.Socket) *messages.Error {
	spec := &messages.Socket{}
	proto.Merge(spec, declared.Socket)
	object := &messages.Object{Name: declared.Name, Kind: messages.Kind_KIND_SOCKET, Owner: processor.Owner, Spec: &messages.Object_Socket{Socket: spec}}
	there := store.Named(c, object.Kind, object.Name)
	if store.IsExpected(c, there) && there.GetSocket().Processor == processor.Id {
		c.AdoptExpected(there, spec.Function)
		before = nil
	}
	switch {
	case there == nil || store.IsExpected(c, there): // create displaces another processor's expected socket
		queue, refusal := AppQueue(c, processor)
		if refusal != nil {
			return refusal
		}
		object.Id, spec.Processor, spec.Queue = store.Derive(processor.Id, "socket", object.Name, fmt.Sprint(c.Index())), processor.Id, queue
		return c.Create(&messages.Create{Object: object})
	case there.Status == store.Deleting:
		return messages.Errorf(messages.Conflict, op, processor.Name, "socket %s is still being deleted", there.Name).WithHint("deploy again when it is gone")
	case there.GetSocket().Processor != processor.Id:
		other := store.Load(c, processor.Kind, there.GetSocket().Processor)
		return messages.Errorf(messages.Conflict, op, processor.Name, "the socket name %s is already used by processor %s", there.Name, other.Name).
			WithHint("%s", socketClashHint(processor))
	case there.GetSocket().Function != spec.Function:
		return messages.Errorf(messages.Conflict, op, processor.Name, "socket %s already exists and calls the function %s, but the app needs it to call %s", there.Name, there.GetSocket().Function, spec.Function).
			WithHint("delete the socket first")
	}
	return FollowDeclaration(c, there, before, spec)
}

// FollowDeclaration updates the settings of a socket that still have their previously declared values.
func FollowDeclaration(c Context, there *messages.Object, before, spec *messages.Socket) *messages.Error {
	var fields []string
	for _, field := range store.Settable(there.Kind) {
		if field == mailboxes.RunAheadField && !mailboxes.KnowsRunAhead(c) || field == capacity.AloneField && !capacity.KnowsNodeConcurrency(c) || field == mailboxes.CallsPausedField {
			continue
		}
		if field == sharedlimits.Field && !sharedlimits.Enabled(c) || slices.Contains(mailboxes.StallFields, field) && !mailboxes.HasStalls(c) {
			continue
		}
		if field == sharedlimits.CostField && !sharedlimits.HasCosts(c) {
			continue
		}
		if field != "socket.queue" && deployed.SameSetting(field, there.GetSocket(), before) && !deployed.SameSetting(field, before, spec) {
			fields = append(fields, field)
		}
	}
	if len(fields) == 0 {
		return nil
	}
	return c.Update(&messages.Update{Kind: there.Kind, Name: there.Id, Object: &messages.Object{Spec: &messages.Object_Socket{Socket: spec}}, Fields: fields})
}

// AppQueue returns the name of the queue for an app's new sockets, and creates it if needed.
func AppQueue(c Context, processor *messages.Object) (string, *messages.Error) {
	name := cmp.Or(processor.GetProcessor().AppQueue, processor.Name)
	if store.Named(c, messages.Kind_KIND_QUEUE, name) != nil {
		return name, nil
	}
	return name, c.Create(&messages.Create{Object: &messages.Object{Id: store.Derive(processor.Id, "queue", name, fmt.Sprint(c.Index())), Name: name,
		Kind: messages.Kind_KIND_QUEUE, Owner: processor.Owner, Spec: &messages.Object_Queue{Queue: &messages.Queue{Durable: true, Reliable: true}}}})
}

// RemovePrunedTask removes the task of an app's deleted socket, or of a module's pruned one, if only that
// socket retained it. An actor class goes with its last method.
func RemovePrunedTask(c Context, socket *messages.Socket) {
	processor := store.Load(c, messages.Kind_KIND_PROCESSOR, socket.GetProcessor())
	if processor == nil {
		return
	}
	task := store.Load(c, messages.Kind_KIND_TASK, socket.Task)
	if !processor.GetProcessor().HasManifest() && !task.GetTask().GetPruned() {
		return
	}
	if task.GetTask().GetRetired() && !store.Refers(c, store.ReferenceTo(task), messages.Kind_KIND_SOCKET) {
		c.RemoveTask(task)
		DropDeclarations(c, processor.Id, task.GetTask().Function)
		classes.RemoveEmptyClass(c, processor, task.GetTask())
		if StallsRemovedMethods(c, processor.GetProcessor()) {
			c.ConfigureProcessor(processor)
		}
	}
}

// Check checks that only apps declare sockets, and that each declared socket has its task.
func Check(view kv.View) error {
	for _, id := range store.KeysBelow(view, []byte(store.DeclarationsPrefix)) {
		if o := store.Load(view, messages.Kind_KIND_PROCESSOR, id); o.GetProcessor().GetManifestRevision() == 0 && !o.GetProcessor().GetManageSockets() {
			return fmt.Errorf("processor %s has declared sockets, but no manifest (list of tasks) is stored for its app", id)
		}
		declared := deployed.DeclaredSettings(view, id)
		for _, name := range slices.Sorted(maps.Keys(declared)) {
			if s := declared[name]; store.Load(view, messages.Kind_KIND_TASK, store.TaskID(id, s.GetFunction())) == nil {
				return fmt.Errorf("declared socket %s refers to task %s, which does not exist", name, s.GetFunction())
			}
		}
	}
	return nil
}

// FailUpdate marks a pending update as failed on all nodes.
func FailUpdate(c Context, o *messages.Object, reason string) {
	for _, d := range store.Referring(c, store.ReferenceTo(o), messages.Kind_KIND_DEPLOYMENT) {
		rejectDeployment(d, o.GetProcessor(), reason)
		c.Save(d)
	}
}

// StallsRemovedMethods reports whether a processor from git stalls the calls of its retired methods.
func StallsRemovedMethods(view kv.View, p *messages.Processor) bool {
	return p.GetAfterRetries() == messages.AfterRetriesStall && !p.RunsExternally() && store.TracksMethods(view)
}

// DropDeclarations deletes the declarations that a takeover has kept for a function whose task is being removed.
func DropDeclarations(c Context, processor, function string) {
	if store.HasVersions(c, processor) {
		declared := store.ReadRecord(c, store.DeclaredKey(processor), new(messages.Manifest))
		declared.Sockets = slices.DeleteFunc(declared.Sockets, func(s *messages.AppSocket) bool { return s.Socket.GetFunction() == function })
		c.Set(store.DeclaredKey(processor), store.Encode(declared))
	}
}
