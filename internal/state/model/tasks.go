package model

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// checkFunctions refuses functions that cannot be the tasks of a processor:
// two of one name, or one gone that sockets still lead to.
func (c *change) checkFunctions(op string, processor *messages.Object, functions []*messages.Function) *messages.Error {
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
	for _, task := range c.vanished(processor, functions) {
		sockets := referring(c, reference{task.Kind, task.Id}, messages.Kind_KIND_SOCKET)
		if len(sockets) > 0 {
			return messages.Errorf(messages.Conflict, op, processor.Name, "%s", storedtext.FunctionInUse.At(FeatureLevel(c),
				task.GetTask().Function, listed(namesOf(sockets)))).
				WithHint("%s", storedtext.FunctionInUseHint.At(FeatureLevel(c), listed(functionNames(functions))))
		}
	}
	if plugs := c.plugsWithout(processor, functions); len(plugs) > 0 {
		return messages.Errorf(messages.Conflict, op, processor.Name, "%s", storedtext.ArgumentsInUse.At(FeatureLevel(c), listed(namesOf(plugs)))).
			WithHint("delete these plugs first, or update their arguments")
	}
	return checkLimits(c, op, processor, &messages.Manifest{Functions: functions})
}

// functionsByName returns the position of the first function with each name.
func functionsByName(functions []*messages.Function) map[string]int {
	positions := make(map[string]int, len(functions))
	for i, f := range slices.Backward(functions) {
		positions[f.Name] = i
	}
	return positions
}

func functionNames(functions []*messages.Function) []string {
	var out []string
	for _, f := range functions {
		out = append(out, f.Name)
	}
	slices.Sort(out)
	return out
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
	return referring(c, reference{messages.Kind_KIND_PROCESSOR, processor}, messages.Kind_KIND_TASK)
}

// taskID is the same whenever the function comes back.
func taskID(processor, function string) string { return derive(processor, "task", function) }

// setFunctions makes the tasks of a processor be the functions. A task's name
// is PROCESSOR.FUNCTION, so that it is unique in the network: several
// processors may run the same module.
func (c *change) setFunctions(processor *messages.Object, functions []*messages.Function) {
	for _, task := range c.vanished(processor, functions) {
		c.removeTask(task)
	}
	for _, f := range functions {
		c.setFunction(processor, f)
	}
	c.followIndexes(processor, functions)
	followLimits(c, processor, functions)
}

// setFunction creates or updates the task of a function.
func (c *change) setFunction(processor *messages.Object, f *messages.Function) {
	id := taskID(processor.Id, f.Name)
	task := &messages.Task{Processor: processor.Id, Module: processor.GetProcessor().Module, Function: f.Name, Source: f.Source, Doc: f.Doc, Code: f.Code, Mixin: f.Mixin}
	if FeatureLevel(c) >= messages.LevelDurable {
		task.Kind, task.Settings, task.Retired = f.Kind, f.Settings, f.Retired
	}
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
			task.Code = TextInPlace(processor, f.Name)
		}
	}
	task.Gitrepo, _ = withoutCredentials(processor.GetProcessor().Gitrepo)
	o := c.made(processor, messages.Kind_KIND_TASK, id, processor.Name+"."+f.Name)
	o.Spec = &messages.Object_Task{Task: task}
	c.save(o)
	c.reply.Objects = append(c.reply.Objects, o)
	c.setParameters(o, f.Parameters)
}

// made is an object that the model makes because of another one.
func (c *change) made(by *messages.Object, kind messages.Kind, id, name string) *messages.Object {
	return &messages.Object{Id: id, Name: name, Kind: kind, Owner: by.Owner, Transferred: by.Transferred, Status: Ready, RequestedStatus: Ready, Enabled: true}
}

// setParameters makes the arguments of a task be the parameters.
func (c *change) setParameters(task *messages.Object, parameters []*messages.Parameter) {
	for _, argument := range TaskArguments(c, task.Id) {
		if !slices.ContainsFunc(parameters, func(p *messages.Parameter) bool { return p.Name == argument.Name }) {
			c.remove(argument)
		}
	}
	for i, p := range parameters {
		o := c.made(task, messages.Kind_KIND_ARGUMENT, derive(task.Id, "argument", p.Name), p.Name)
		o.Spec = &messages.Object_Argument{Argument: &messages.Argument{
			Task: task.Id, Position: int32(i), Kind: p.Kind, HasDefault: p.HasDefault, DefaultText: p.DefaultText,
		}}
		if FeatureLevel(c) >= messages.LevelTypes {
			o.GetArgument().Type = p.Type
		}
		c.save(o)
		c.reply.Objects = append(c.reply.Objects, o)
	}
}

func (c *change) removeTask(task *messages.Object) {
	c.removeReferring(reference{task.Kind, task.Id}, messages.Kind_KIND_ARGUMENT)
	c.remove(task)
}

// taskOf finds the task of a processor that a person means: by the function's
// name, or by the task's name or id.
func (c *change) taskOf(op, subject string, processor *messages.Object, name string) (*messages.Object, *messages.Error) {
	// Each name of a task ends with its function, from which its ID is derived.
	ids := []string{name}
	for function, more := name, true; more; _, function, more = strings.Cut(function, ".") {
		ids = append(ids, taskID(processor.Id, function))
	}
	found := slices.DeleteFunc(loadAll(c, messages.Kind_KIND_TASK, ids), func(o *messages.Object) bool {
		task := o.GetTask()
		return task.GetProcessor() != processor.Id || !slices.Contains([]string{task.Function, o.Name, o.Id, task.Module + "." + task.Function}, name)
	})
	if len(found) > 0 {
		return slices.MinFunc(found, byName), nil
	}
	var functions []string
	for _, task := range c.tasks(processor.Id) {
		functions = append(functions, task.GetTask().Function)
	}
	if name == "" {
		return nil, messages.Errorf(messages.Invalid, op, subject, "no function was specified").
			WithHint("processor %s has: %s", processor.Name, listed(functions))
	}
	sortByCloseness(functions, name[strings.LastIndex(name, ".")+1:])
	return nil, messages.Errorf(messages.NotFound, op, subject, "processor %s has no function %q", processor.Name, name).
		WithHint("its functions are: %s", listed(functions))
}
