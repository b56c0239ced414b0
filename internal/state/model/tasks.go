package model

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/model/classes"
	"github.com/elasticcode/flow/internal/state/model/deployed"
	"github.com/elasticcode/flow/internal/state/model/mailboxes"
	"github.com/elasticcode/flow/internal/state/model/rollouts"
	"github.com/elasticcode/flow/internal/state/model/shards"
	"github.com/elasticcode/flow/internal/state/model/sharedlimits"
	"github.com/elasticcode/flow/internal/state/model/store"
	"github.com/elasticcode/flow/internal/state/model/topics"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
	codesetting "github.com/elasticcode/flow/messages/setting"
)

// CheckFunctions refuses functions that cannot be the tasks of a processor:
// two of one name, or one gone that sockets still lead to.
func (c *change) CheckFunctions(op string, processor *messages.Object, functions []*messages.Function) *messages.Error {
	first := functionsByName(functions)
	for i, f := range functions {
		if f.Name == "" || first[f.Name] != i {
			return messages.Errorf(messages.Invalid, op, processor.Name, "%s", storedtext.FunctionName.At(FeatureLevel(c), f.Name))
		}
		if err := f.CheckWebhook(); err != nil && FeatureLevel(c) >= messages.LevelWebhooks {
			return messages.Errorf(messages.Invalid, op, processor.Name, "webhook %s: %v", f.Name, err)
		}
		for j, p := range f.Parameters {
			if p.Name == "" || slices.ContainsFunc(f.Parameters[:j], func(q *messages.Parameter) bool { return q.Name == p.Name }) {
				return messages.Errorf(messages.Invalid, op, processor.Name, "%s", storedtext.ArgumentName.At(FeatureLevel(c), p.Name, f.Name))
			}
		}
	}
	if err := codesetting.CheckHooks(functions); err != nil && FeatureLevel(c) >= messages.Level080 {
		return messages.Errorf(messages.Invalid, op, processor.Name, "%v", err)
	}
	for _, task := range c.vanished(processor, functions) {
		sockets := store.Referring(c, store.ReferenceTo(task), messages.Kind_KIND_SOCKET)
		if len(sockets) > 0 {
			return messages.Errorf(messages.Conflict, op, processor.Name, "%s", storedtext.FunctionInUse.At(FeatureLevel(c),
				task.GetTask().Function, store.Listed(store.NamesOf(sockets)))).
				WithHint("%s", storedtext.FunctionInUseHint.At(FeatureLevel(c), store.Listed(deployed.FunctionNames(functions))))
		}
	}
	if plugs := c.plugsWithout(processor, functions); len(plugs) > 0 {
		return messages.Errorf(messages.Conflict, op, processor.Name, "%s", storedtext.ArgumentsInUse.At(FeatureLevel(c), store.Listed(store.NamesOf(plugs)))).
			WithHint("delete these plugs first, or update their arguments")
	}
	if refusal := mailboxes.CheckBatches(c, op, processor, functions); refusal != nil {
		return refusal
	}
	if refusal := shards.CheckFunctions(c, op, processor, functions); refusal != nil {
		return refusal
	}
	if refusal := topics.CheckFunctions(c, op, processor, functions); refusal != nil {
		return refusal
	}
	return sharedlimits.CheckManifest(c, op, processor, &messages.Manifest{Functions: functions})
}

// functionsByName returns the position of the first function with each name.
func functionsByName(functions []*messages.Function) map[string]int {
	positions := make(map[string]int, len(functions))
	for i, f := range slices.Backward(functions) {
		positions[f.Name] = i
	}
	return positions
}

// vanished gives the tasks of a processor whose function is gone.
func (c *change) vanished(processor *messages.Object, functions []*messages.Function) []*messages.Object {
	positions := functionsByName(functions)
	return slices.DeleteFunc(c.tasks(processor.Id), func(task *messages.Object) bool {
		_, remains := positions[task.GetTask().Function]
		return remains
	})
}

func (c *change) tasks(processor string) []*messages.Object {
	return store.Referring(c, store.Reference{Kind: messages.Kind_KIND_PROCESSOR, ID: processor}, messages.Kind_KIND_TASK)
}

// setFunctions makes the tasks of a processor be the functions. A task's name
// is PROCESSOR.FUNCTION, so that it is unique in the network: several
// processors may run the same module.
func (c *change) setFunctions(processor *messages.Object, functions []*messages.Function) {
	for _, task := range c.vanished(processor, functions) {
		c.RemoveTask(task)
	}
	for _, f := range functions {
		c.SetFunction(processor, f)
	}
	classes.FollowIndexes(c, processor, functions)
	sharedlimits.Follow(c, processor, slices.DeleteFunc(slices.Clone(functions), (*messages.Function).GetPruned))
}

// SetFunction creates or updates the task of a function.
func (c *change) SetFunction(processor *messages.Object, f *messages.Function) {
	id := store.TaskID(processor.Id, f.Name)
	task := &messages.Task{Processor: processor.Id, Module: processor.GetProcessor().Module, Function: f.Name, Source: f.Source, Doc: f.Doc, Code: f.Code, Mixin: f.Mixin}
	if FeatureLevel(c) >= messages.LevelDurable {
		task.Kind, task.Settings, task.Retired = f.Kind, f.Settings, f.Retired
	}
	task.Pruned, task.ArgumentSchema = f.Pruned, f.ArgumentSchema
	if FeatureLevel(c) >= messages.LevelWebhooks {
		task.Webhook = f.Webhook
	}
	if FeatureLevel(c) >= messages.LevelInputSchemas {
		task.InputSchema = f.InputSchema
	}
	if FeatureLevel(c) >= messages.LevelStoredNames {
		task.StateSchema = f.StateSchema
	}
	if FeatureLevel(c) >= messages.LevelProjects {
		task.Edition = f.Edition
		if processor.GetProcessor().App != "" && !f.Retired { // a manifest has no source code
			task.Code = rollouts.TextInPlace(processor, f.Name)
		}
	}
	task.Gitrepo, _ = store.WithoutCredentials(processor.GetProcessor().Gitrepo)
	o := store.Made(processor, messages.Kind_KIND_TASK, id, processor.Name+"."+f.Name)
	o.Spec = &messages.Object_Task{Task: task}
	c.Save(o)
	c.reply.Objects = append(c.reply.Objects, o)
	c.setParameters(o, f.Parameters)
}

// setParameters makes the arguments of a task be the parameters.
func (c *change) setParameters(task *messages.Object, parameters []*messages.Parameter) {
	for _, argument := range TaskArguments(c, task.Id) {
		if !slices.ContainsFunc(parameters, func(p *messages.Parameter) bool { return p.Name == argument.Name }) {
			c.Remove(argument)
		}
	}
	for i, p := range parameters {
		o := store.Made(task, messages.Kind_KIND_ARGUMENT, store.Derive(task.Id, "argument", p.Name), p.Name)
		o.Spec = &messages.Object_Argument{Argument: &messages.Argument{
			Task: task.Id, Position: int32(i), Kind: p.Kind, HasDefault: p.HasDefault, DefaultText: p.DefaultText,
		}}
		if FeatureLevel(c) >= messages.LevelTypes {
			o.GetArgument().Type = p.Type
		}
		c.Save(o)
		c.reply.Objects = append(c.reply.Objects, o)
	}
}

func (c *change) RemoveTask(task *messages.Object) {
	c.removeReferring(store.ReferenceTo(task), messages.Kind_KIND_ARGUMENT)
	c.Remove(task)
}

// taskOf finds the task of a processor that a person means: by the function's
// name, or by the task's name or id.
func (c *change) taskOf(op, subject string, processor *messages.Object, name string) (*messages.Object, *messages.Error) {
	// Each name of a task ends with its function, from which its ID is derived.
	ids := []string{name}
	for function, more := name, true; more; _, function, more = strings.Cut(function, ".") {
		ids = append(ids, store.TaskID(processor.Id, function))
	}
	found := slices.DeleteFunc(store.LoadAll(c, messages.Kind_KIND_TASK, ids), func(o *messages.Object) bool {
		task := o.GetTask()
		return task.GetProcessor() != processor.Id || !slices.Contains([]string{task.Function, o.Name, o.Id, task.Module + "." + task.Function}, name)
	})
	if len(found) > 0 {
		return slices.MinFunc(found, store.ByName), nil
	}
	var functions []string
	for _, task := range c.tasks(processor.Id) {
		functions = append(functions, task.GetTask().Function)
	}
	if name == "" {
		return nil, messages.Errorf(messages.Invalid, op, subject, "no function was specified").
			WithHint("processor %s has: %s", processor.Name, store.Listed(functions))
	}
	store.SortByCloseness(functions, name[strings.LastIndex(name, ".")+1:])
	return nil, messages.Errorf(messages.NotFound, op, subject, "processor %s has no function %q", processor.Name, name).
		WithHint("its functions are: %s", store.Listed(functions))
}
