package workflows_test

import (
	"strings"
	"testing"

	. "github.com/elasticcode/flow/internal/state/partition/partitiontest"
	"github.com/elasticcode/flow/messages"
)

// failedWithPlugs returns a world in which the workflow of a socket with plugs has failed, and that workflow's ID.
func failedWithPlugs(t *testing.T, level uint32) (*planner, messages.CallID) {
	p := &planner{WorldAt(t, level), map[string]string{`"call"`: payments}, []string{"8"}}
	p.Socket("emit_one", func(c *messages.ConfigureSocket) {
		c.Plugs = []*messages.PlugTo{{Plug: "bill", Name: "bill", Type: messages.ResultPlug, Target: "emit_two", TargetName: "mod.emit_two", Partition: uint32(Partition)}}
	})
	p.run(p.Send("emit_one", "call"))
	return p, messages.CallIDFrom(p.Get("call").Workflow)
}

func paymentsAgain(t *testing.T, name string, of messages.CallID, from ...*messages.Place) *messages.StartWorkflow {
	m := WorkflowOf(t, name, payments, "")
	m.Rerun = &messages.Rerun{Of: of.Bytes(), From: from}
	return m
}

func (p *planner) wantRun(r messages.Result, want string) {
	p.T.Helper()
	if got := strings.Join(p.run(Starts(r)), " "); got != want {
		p.T.Errorf("%s ran, want %s", got, want)
	}
}

func TestTheRerunOfAReturnedWorkflowSendsItsResultThroughThePlugs(t *testing.T) {
	for level, want := range map[uint32]string{messages.Level080 - 1: "fail8", messages.FeatureLevel: "fail8 emit_two[7,8,9]"} {
		p, first := failedWithPlugs(t, level)
		p.broken = nil
		p.wantRun(p.Do(paymentsAgain(t, "second", first)), want)
	}
}

func TestOnlyTheFirstRerunThatFinishesSendsTheResult(t *testing.T) {
	p, first := failedWithPlugs(t, messages.FeatureLevel)
	p.wantRun(p.Do(paymentsAgain(t, "second", first)), "fail8")
	p.wantRun(p.Do(paymentsAgain(t, "third", ID("second"))), "fail8")
	p.broken = nil
	p.wantRun(p.Do(redriveOf(ID("third"))), "fail8 emit_two[7,8,9]")

	p, first = failedWithPlugs(t, messages.FeatureLevel)
	p.broken = nil
	p.wantRun(p.Do(paymentsAgain(t, "second", first, &messages.Place{})), "fail7 fail8 fail9 emit_two[7,8,9]")
	p.wantRun(p.Do(paymentsAgain(t, "third", ID("second"), &messages.Place{})), "fail7 fail8 fail9")
}

func TestARerunNeedsThePermissionOnlyForASocketWithPlugs(t *testing.T) {
	p, first := failedWithPlugs(t, messages.FeatureLevel)
	m := paymentsAgain(t, "second", first)
	m.ForbidsPlugs, p.broken = true, nil
	p.Refuse(messages.Denied, "RUN_TASK", m)
	p.Socket("emit_one")
	p.wantRun(p.Do(m), "fail8")
}
