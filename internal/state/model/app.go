package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/messages"
)

// An app's tasks are known only after a worker has imported it. Agents report its manifest until the
// model has applied one for that revision. The entry that applies it also makes the code serve.

const (
	envField          = "processor.env"
	buildSecretsField = "processor.build_secrets"
)

// appFields are the processor fields that need LevelApps.
var appFields = []string{"processor.app", "processor.app_options", "processor.app_prefix", "processor.app_queue", "processor.prune", envField, buildSecretsField}

// UsesApps reports whether a new processor needs LevelApps.
func UsesApps(p *messages.Processor) bool {
	return p.GetApp()+p.GetAppPrefix()+p.GetAppQueue() != "" || p.GetPrune() || len(p.GetAppOptions())+len(p.GetEnv())+len(p.GetBuildSecrets()) > 0
}

// KnowsApps returns an error below LevelApps, where older nodes would ignore apps and variables.
func KnowsApps(view kv.View, op, subject string) *messages.Error {
	if level := FeatureLevel(view); level < messages.LevelApps {
		return messages.Errorf(LowLevelKind(level), op, subject, "the network is at feature level %d, but apps, --env and --build-secret need level %d", level, messages.LevelApps).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// checkApp validates a processor's app, variables and build secrets.
func (c *change) checkApp(op string, o *messages.Object) *messages.Error {
	if FeatureLevel(c) < messages.LevelApps {
		return nil
	}
	p := o.GetProcessor()
	invalid := func(format string, args ...any) *messages.Error {
		return messages.Errorf(messages.Invalid, op, o.Name, format, args...)
	}
	switch isGo := p.App == messages.AppGo && FeatureLevel(c) >= messages.LevelGoApps; {
	case !slices.Contains([]string{"", messages.AppPython, messages.AppDjango, messages.AppCelery, messages.AppNodeJS}, p.App) && !isGo:
		return invalid("unknown kind of app %q", p.App).WithHint("use %s, %s, %s or %s", messages.AppPython, messages.AppDjango, messages.AppCelery, messages.AppNodeJS)
	case p.App != "" && (p.BuiltinEcho || len(p.Overrides) > 0 && FeatureLevel(c) < messages.LevelProjects):
		return invalid("an app cannot have code overrides").WithHint("commit the change to the repository")
	case len(strings.Join(p.Env, "")) > messages.MaxEnv:
		return messages.Errorf(messages.Exhausted, op, o.Name, "the environment variables are too large (limit %d bytes)", messages.MaxEnv)
	}
	if refusal := checkManaged(op, o); refusal != nil {
		return refusal
	}
	if refusal := c.normalizeSecrets(op, o, p.BuildSecrets); refusal != nil {
		return refusal
	}
	seen := map[string]bool{}
	for _, text := range slices.Concat(p.Secrets, p.SecretFiles) {
		variable, _, _ := strings.Cut(text, "=")
		seen[variable] = true
	}
	for _, text := range p.Env {
		switch variable, value, ok := strings.Cut(text, "="); {
		case !ok || !variableName.MatchString(variable) || strings.Contains(value, "\x00"):
			return invalid("invalid environment variable %q", variable).WithHint("write VARIABLE=VALUE")
		case strings.HasPrefix(variable, ownedVariables):
			return invalid("variable %s is reserved: names that start with %s are set by the node", variable, ownedVariables)
		case seen[variable]:
			return invalid("variable %s is set twice", variable).WithHint("check --env, --env-file and --secret")
		default:
			seen[variable] = true
		}
	}
	return nil
}

// checkAppUpdate is checkApp for an update. A change of variables replaces the workers.
func (c *change) checkAppUpdate(op string, o *messages.Object, fields []string) *messages.Error {
	if slices.ContainsFunc(fields, func(field string) bool { return slices.Contains(appFields, field) }) {
		if refusal := KnowsApps(c, op, o.Name); refusal != nil {
			return refusal
		}
	}
	if refusal := c.checkManagedUpdate(op, o, fields); refusal != nil {
		return refusal
	}
	before := load(c, o.Kind, o.Id).GetProcessor()
	if (before.App == "") != (o.GetProcessor().App == "") && !before.External {
		return messages.Errorf(messages.Conflict, op, o.Name, "a processor that runs a single module cannot be changed to run an app, or vice versa").WithHint("delete the processor, or choose another name")
	}
	if !slices.Equal(before.Env, o.GetProcessor().Env) || slices.Contains(fields, buildSecretsField) {
		o.GetProcessor().SecretsChanged = c.index
	}
	return c.checkApp(op, o)
}

// reportedApp applies the manifest in a deployment's report, and keeps code from serving if its manifest has
// not been applied. reported has already copied the report into the deployment.
func (c *change) reportedApp(o, processor *messages.Object, r *messages.DeploymentReport) {
	p, d := processor.GetProcessor(), o.GetDeployment()
	if !p.HasManifest() || p.RunsExternally() || processor.Status == Deleting || FeatureLevel(c) < messages.LevelApps {
		return
	}
	pending, current := p.Serving != nil, r.GetManifest().GetRevision() == p.AppRevision()
	current = current || plant.On(plant.StaleManifestWins) && r.Manifest != nil
	refusal := ""
	if p.ManifestRevision != p.AppRevision() && current && (!pending || d.NextStatus == Ready) {
		refusal = c.offerManifest(processor, r.Manifest)
	}
	applied := p.ManifestRevision == p.AppRevision()
	switch {
	case applied && !pending && o.Status == Running && r.ManifestDigest != "" && r.ManifestDigest != p.ManifestDigest:
		o.Message = lastOf(strings.TrimSpace(o.Message + "\nthe app declares other tasks or settings on node " + d.Hostname + "; the first report is in use"))
	case applied:
	case refusal != "" && (p.Proven || !pending):
		rejectDeployment(o, p, refusal)
	case pending && d.NextStatus == Ready && !awaitsReview(c, processor) && stagedManifest(c, processor).Held == nil:
		d.NextStatus = Building
	case pending:
	case !p.Proven && o.Status == Running:
		o.Status, d.Running = Starting, 0
	}
}

// rejectDeployment records in a deployment why its manifest is rejected. Code that serves continues
// with the existing sockets.
func rejectDeployment(o *messages.Object, p *messages.Processor, refusal string) {
	if d := o.GetDeployment(); p.Proven {
		d.NextStatus, d.NextMessage = Failed, refusal
	} else {
		o.Status, o.Message, d.Running = Failed, refusal, 0
	}
}

// removal says how a manifest treats the sockets of the functions that it lacks.
type removal struct {
	retired []string // functions that keep their sockets
	force   bool     // the other sockets lose their plugs and pending calls
	keep    bool     // all of them keep their sockets
}

// applyManifest reconciles an app's tasks and sockets with a manifest, or changes nothing. While the
// update is held, it only checks the manifest and stores it.
func (c *change) applyManifest(processor *messages.Object, m *messages.Manifest, how removal) *messages.Error {
	over := kv.NewOverlay(c.Tx)
	all := &change{Tx: over, index: c.index, now: c.now, together: &together{}}
	if refusal := all.followManifest(processor, m, how); refusal != nil {
		return refusal
	}
	if isHeld(processor.GetProcessor()) {
		return c.holdManifest(processor, m)
	}
	all.settleTogether()
	c.commit(over)
	c.dropReview(processor.Id)
	p := processor.GetProcessor()
	p.ManifestRevision, p.ManifestDigest, p.Warnings = m.Revision, m.Digest, m.Warnings
	c.chooseAppConcurrency(p, m)
	c.save(processor)
	return nil
}

func (c *change) followManifest(processor *messages.Object, m *messages.Manifest, how removal) *messages.Error {
	const op = "deploy app"
	if refusal := checkLimits(c, op, processor, m); refusal != nil {
		return refusal
	}
	before, now := declaredSockets(c, processor.Id), withPrefix(processor, m.Sockets)
	retire := retiredByRollback
	if !how.keep {
		if refusal := c.pruneSockets(op, processor, m.Functions, before, socketsByName(now), how); refusal != nil {
			return refusal
		}
		retire = RetiredFunctions // a socket that is being deleted keeps its task until its partition has removed it
	}
	functions := slices.Concat(m.Functions, retire(c, processor.Id, m.Functions))
	if refusal := c.checkFunctions(op, processor, functions); refusal != nil {
		return refusal
	}
	c.replaceFunctions(processor, functions)
	return c.declareSockets(op, processor, now, before)
}

// withPrefix returns a manifest that has only sockets, by their full names.
func withPrefix(processor *messages.Object, sockets []*messages.AppSocket) *messages.Manifest {
	m := &messages.Manifest{}
	for _, s := range sockets {
		m.Sockets = append(m.Sockets, &messages.AppSocket{Name: processor.GetProcessor().AppPrefix + s.Name, Socket: s.Socket})
	}
	return m
}

// declareSockets creates or updates the sockets of a manifest, and stores their declarations.
func (c *change) declareSockets(op string, processor *messages.Object, now *messages.Manifest, before map[string]*messages.Socket) *messages.Error {
	for _, s := range now.Sockets {
		if refusal := checkModuleSocket(op, processor, s.Name); refusal != nil {
			return refusal
		}
		if refusal := c.declareSocket(op, processor, s, before[s.Name]); refusal != nil {
			return refusal
		}
	}
	c.Set(declaredKey(processor.Id), encode(now))
	return nil
}

// pruneSockets deletes the sockets that a manifest no longer declares, or whose function it lacks.
func (c *change) pruneSockets(op string, processor *messages.Object, functions []*messages.Function, before, now map[string]*messages.Socket, how removal) *messages.Error {
	names := functionNames(functions)
	gone := slices.DeleteFunc(referring(c, reference{processor.Kind, processor.Id}, messages.Kind_KIND_SOCKET), func(o *messages.Object) bool {
		_, served := slices.BinarySearch(names, o.GetSocket().Function)
		return o.Status == Deleting || IsExpected(c, o) || slices.Contains(how.retired, o.GetSocket().Function) || served && (before[o.Name] == nil || now[o.Name] != nil)
	})
	if len(gone) > 0 && !processor.GetProcessor().Prune {
		return messages.Errorf(messages.Conflict, op, processor.Name, "the new code has no tasks for these existing sockets: %s", listed(namesOf(gone))).
			WithHint("to delete them, run: flowcli spawn -n %s --prune", processor.Name)
	}
	for _, o := range gone {
		if refusal := c.checkUnplugged("delete socket", o, how.force); refusal != nil {
			return refusal.WithHint("delete the plugs first")
		}
		c.deleteSocket(o, how.force)
	}
	return nil
}

func socketClashHint(processor *messages.Object) string {
	if processor.GetProcessor().RunsExternally() {
		return "delete that socket, rename the function, or give a new app a prefix: flowcli spawn -n " + processor.Name + " --prefix NAME"
	}
	return "delete that socket, or use --prefix NAME to get different socket names"
}

// declareSocket creates a socket, or updates the settings that still have their declared values.
// before is the previous declaration, or nil.
func (c *change) declareSocket(op string, processor *messages.Object, declared *messages.AppSocket, before *messages.Socket) *messages.Error {
	spec := &messages.Socket{}
	proto.Merge(spec, declared.Socket)
	object := &messages.Object{Name: declared.Name, Kind: messages.Kind_KIND_SOCKET, Owner: processor.Owner, Spec: &messages.Object_Socket{Socket: spec}}
	there := named(c, object.Kind, object.Name)
	if IsExpected(c, there) && there.GetSocket().Processor == processor.Id {
		c.adoptExpected(there, spec.Function)
		before = nil
	}
	switch {
	case there == nil || IsExpected(c, there): // create displaces another processor's expected socket
		queue, refusal := c.appQueue(processor)
		if refusal != nil {
			return refusal
		}
		object.Id, spec.Processor, spec.Queue = derive(processor.Id, "socket", object.Name, fmt.Sprint(c.index)), processor.Id, queue
		return c.create(&messages.Create{Object: object})
	case there.Status == Deleting:
		return messages.Errorf(messages.Conflict, op, processor.Name, "socket %s is still being deleted", there.Name).WithHint("deploy again when it is gone")
	case there.GetSocket().Processor != processor.Id:
		other := load(c, processor.Kind, there.GetSocket().Processor)
		return messages.Errorf(messages.Conflict, op, processor.Name, "the socket name %s is already used by processor %s", there.Name, other.Name).
			WithHint("%s", socketClashHint(processor))
	case there.GetSocket().Function != spec.Function:
		return messages.Errorf(messages.Conflict, op, processor.Name, "socket %s already exists and calls the function %s, but the app needs it to call %s", there.Name, there.GetSocket().Function, spec.Function).
			WithHint("delete the socket first")
	}
	return c.followDeclaration(there, before, spec)
}

// followDeclaration updates the settings of a socket that still have their previously declared values.
func (c *change) followDeclaration(there *messages.Object, before, spec *messages.Socket) *messages.Error {
	var fields []string
	for _, field := range settable(there.Kind) {
		if field == runAheadField && !knowsRunAhead(c) || field == aloneField && !knowsNodeConcurrency(c) || field == callsPausedField {
			continue
		}
		if field == sharedLimitField && !hasSharedLimits(c) || slices.Contains(stallFields, field) && !hasStalls(c) {
			continue
		}
		if field != "socket.queue" && sameSetting(field, there.GetSocket(), before) && !sameSetting(field, before, spec) {
			fields = append(fields, field)
		}
	}
	if len(fields) == 0 {
		return nil
	}
	return c.update(&messages.Update{Kind: there.Kind, Name: there.Id, Object: &messages.Object{Spec: &messages.Object_Socket{Socket: spec}}, Fields: fields})
}

func sameSetting(field string, a, b *messages.Socket) bool {
	x, y := a.ProtoReflect(), b.ProtoReflect()
	f := x.Descriptor().Fields().ByName(protoreflect.Name(strings.TrimPrefix(field, "socket.")))
	return x.Has(f) == y.Has(f) && x.Get(f).Equal(y.Get(f))
}

// appQueue returns the name of the queue for an app's new sockets, and creates it if needed.
func (c *change) appQueue(processor *messages.Object) (string, *messages.Error) {
	name := cmp.Or(processor.GetProcessor().AppQueue, processor.Name)
	if named(c, messages.Kind_KIND_QUEUE, name) != nil {
		return name, nil
	}
	return name, c.create(&messages.Create{Object: &messages.Object{Id: derive(processor.Id, "queue", name, fmt.Sprint(c.index)), Name: name,
		Kind: messages.Kind_KIND_QUEUE, Owner: processor.Owner, Spec: &messages.Object_Queue{Queue: &messages.Queue{Durable: true, Reliable: true}}}})
}

// removePrunedTask removes the task of an app's deleted socket if only that socket retained it. An
// actor class goes with its last method.
func (c *change) removePrunedTask(socket *messages.Socket) {
	processor := load(c, messages.Kind_KIND_PROCESSOR, socket.GetProcessor())
	if !processor.GetProcessor().HasManifest() {
		return
	}
	if task := load(c, messages.Kind_KIND_TASK, socket.Task); task.GetTask().GetRetired() && !refers(c, reference{task.Kind, task.Id}, messages.Kind_KIND_SOCKET) {
		c.removeTask(task)
		c.dropDeclarations(processor.Id, task.GetTask().Function)
		c.removeEmptyClass(processor, task.GetTask())
		if stallsRemovedMethods(c, processor.GetProcessor()) {
			c.configureProcessor(processor)
		}
	}
}

// declaredSockets returns the sockets of the manifest that an app serves, by their full names.
func declaredSockets(view kv.View, processor string) map[string]*messages.Socket {
	value, _ := view.Get(declaredKey(processor))
	m := new(messages.Manifest)
	if err := proto.Unmarshal(value, m); err != nil {
		panic(fmt.Sprintf("model: the sockets declared by processor %s are malformed: %v", processor, err))
	}
	return socketsByName(m)
}

// DeclaredSockets returns the names of the sockets that an app's manifest declares.
func DeclaredSockets(view kv.View, processor string) []string {
	return slices.Sorted(maps.Keys(declaredSockets(view, processor)))
}

func socketsByName(m *messages.Manifest) map[string]*messages.Socket {
	found := make(map[string]*messages.Socket, len(m.Sockets))
	for _, s := range m.Sockets {
		found[s.Name] = s.Socket
	}
	return found
}

// apps checks that only apps declare sockets, and that each declared socket has its task.
func (k checker) apps() error {
	for _, id := range keysBelow(k.view, []byte(declarations)) {
		if o := load(k.view, messages.Kind_KIND_PROCESSOR, id); o.GetProcessor().GetManifestRevision() == 0 && !o.GetProcessor().GetManageSockets() {
			return fmt.Errorf("processor %s has declared sockets, but no manifest (list of tasks) is stored for its app", id)
		}
		declared := declaredSockets(k.view, id)
		for _, name := range slices.Sorted(maps.Keys(declared)) {
			if s := declared[name]; load(k.view, messages.Kind_KIND_TASK, taskID(id, s.GetFunction())) == nil {
				return fmt.Errorf("declared socket %s refers to task %s, which does not exist", name, s.GetFunction())
			}
		}
	}
	return nil
}
