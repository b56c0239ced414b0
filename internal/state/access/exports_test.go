package access

import (
	"reflect"
	"slices"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestOnlyTheExportOfOneClassNeedsNoGlobalPermission(t *testing.T) {
	const class = "shop.Cart"
	for m, want := range map[*messages.ExportDataRequest]string{
		{Class: class}: class, {}: "", {Class: class, All: true}: "", {Class: class, Tag: "a=b"}: "", {Class: class, Ids: []string{"1"}}: "",
	} {
		if needs := exportData(m); len(needs) != 1 || needs[0].Class != want || want == "" && !reflect.DeepEqual(needs[0], everywhere(readSocket)) {
			t.Errorf("%v needs %+v", m, needs)
		}
	}
}

func TestRequestsThatCauseCallsNeedRunTask(t *testing.T) {
	object := func(p *messages.Processor) *messages.Object {
		return &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Spec: &messages.Object_Processor{Processor: p}}
	}
	update := func(onStall string) []Need {
		return effectsOfUpdate(&messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Fields: []string{"processor.on_stall"}, Object: object(&messages.Processor{OnStall: onStall})})
	}
	reminded := &messages.ImportedActor{}
	reminded.Reminders = append(reminded.Reminders, nil)
	deploys := func(processor string) []Need {
		o := &messages.Object{Kind: messages.Kind_KIND_JOIN_TOKEN, Name: "t", Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Processor: processor}}}
		return slices.DeleteFunc(add(o), func(n Need) bool { return n.Kind != messages.Kind_KIND_PROCESSOR })
	}
	token := deploys("shop")[0]
	for name, c := range map[string]struct {
		needs []Need
		want  []Right
	}{
		"import":              {importActors(&messages.ImportRequest{Actors: []*messages.ImportedActor{{}}}), []Right{EditProcessorCode}},
		"imported reminders":  {importActors(&messages.ImportRequest{Actors: []*messages.ImportedActor{{}, reminded}}), []Right{EditProcessorCode, RunTask}},
		"announced reminders": {importActors(&messages.ImportRequest{ReminderMethods: []string{"m"}}), []Right{EditProcessorCode, RunTask}},
		"module":              {effectsOfNew(object(&messages.Processor{})), nil},
		"schedule":            {effectsOfNew(object(&messages.Processor{Cron: "* * * * *", Beat: true})), []Right{RunTask}},
		"external":            {effectsOfNew(object(&messages.Processor{External: true})), []Right{RunTask}},
		"new on_stall":        {effectsOfNew(object(&messages.Processor{OnStall: "s"})), []Right{RunTask, readSocket}},
		"changed on_stall":    {update("s"), []Right{RunTask, readSocket}},
		"cleared on_stall":    {update(""), nil},
		"token":               {token.Then(object(nil)), []Right{EditProcessorCode, StartProcessor}},
	} {
		var got []Right
		for _, need := range c.needs {
			got = append(got, need.Any...)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s needs %v, want %v", name, got, c.want)
		}
	}
	if needs := deploys(""); len(needs) > 0 {
		t.Errorf("a pool's token needs %+v", needs)
	}
	for sockets, needs := range map[string][]Need{"*": token.Then(nil), "m.*": add(object(&messages.Processor{Module: "m", ManageSockets: true}))} {
		if !slices.ContainsFunc(needs, func(n Need) bool { return n.Kind == messages.Kind_KIND_SOCKET && n.Name == sockets }) {
			t.Errorf("the sockets %s are missing from %+v", sockets, needs)
		}
	}
}
