package target

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// Schedule is what a tick sends to a function, with some data.
func (t *Socket) Schedule(data string) *messages.Schedule {
	return &messages.Schedule{Data: []byte(data), TellsTime: model.TakesPositional(t.signature.parameters)}
}

// TickArguments are the arguments of a tick's call: the schedule's data. Without
// data they are the tick's nominal time as text, if the function takes an argument.
func TickArguments(s *messages.Schedule, nominal int64) (*messages.Arguments, error) {
	switch {
	case len(s.GetData()) > 0:
		return spread.Data(s.Data)
	case s.GetTellsTime():
		return spread.Data(strconv.AppendQuote(nil, time.UnixMicro(nominal).UTC().Format(time.RFC3339)))
	}
	return new(messages.Arguments), nil
}

// CheckTick refuses arguments with which each tick of a schedule would fail. data is what they were made of.
func CheckTick(op string, to *Socket, args *messages.Arguments, data string) error {
	err := CheckArguments(op, to, args)
	if wrong := to.lacksList(args, data != ""); err == nil && wrong != "" {
		return messages.Errorf(messages.Invalid, op, "socket "+to.Name, "%s", wrong).
			WithHint(`schedule data is spread over the arguments, so wrap the list in another list: --schedule-data '[["a", "b"]]'`)
	}
	var refused *messages.Error
	if data == "" && errors.As(err, &refused) {
		return refused.WithHint("pass the arguments with --schedule-data (API field: schedule_data), as a list or as an object of named arguments")
	}
	return ExplainSpread(err, &data, args)
}

// Misfit says why the function behind a socket, as the code is now, does not take
// what the socket's schedule sends; "": it does. Data fit when they are set, and
// may not when the code has changed: then ticks are left out.
func Misfit(view kv.View, socket string, s *messages.Schedule) string {
	to := Read(view, socket)
	if to == nil || to.unchecked {
		return ""
	}
	args, err := TickArguments(s, 0)
	if err == nil {
		err = to.signature.check(args)
	}
	if err != nil {
		return fmt.Sprintf("%s%s: %v", wrongArguments, to.signature, err)
	}
	return to.lacksList(args, len(s.GetData()) > 0)
}

// ExplainMisfit adds to why a call failed that its socket's schedule makes no more
// such calls.
func ExplainMisfit(view kv.View, why *messages.Explanation) {
	o, ok := model.Get(view, messages.Kind_KIND_SOCKET, why.Socket)
	if !ok || !o.GetSocket().GetScheduled() {
		return
	}
	if wrong := Misfit(view, o.Id, Read(view, o.Id).Schedule(o.GetSocket().GetScheduleData())); wrong != "" {
		why.Text += "; scheduled calls of socket " + o.Name + " are skipped: " + wrong
	}
}

// Future is a socket that is about to be made.
func Future(view kv.View, object *messages.Object) *Socket {
	s := object.GetSocket()
	processor, ok := model.Get(view, messages.Kind_KIND_PROCESSOR, s.GetProcessor())
	if !ok {
		return nil
	}
	tasks, t := model.Tasks(view, processor.Id), &Socket{Name: object.Name}
	at := slices.IndexFunc(tasks, func(o *messages.Object) bool {
		function := o.GetTask().GetFunction()
		return slices.Contains([]string{function, o.Name, o.Id}, s.GetTask()) || s.GetFunction() == function
	})
	if at < 0 {
		return nil
	}
	t.unchecked, t.saved = takesAll(processor, tasks[at]), savedTree(processor, tasks[at].GetTask().GetFunction())
	t.signature = signature{function: tasks[at].GetTask().GetFunction(), parameters: givenByCaller(model.TaskArguments(view, tasks[at].Id))}
	return t
}
