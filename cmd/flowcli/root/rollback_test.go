package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

const newerCommit = "0123456789abcdef0123456789abcdef01234567"

// deployOrders deploys a durable function with one call, and a function of another kind.
func deployOrders(t *testing.T, other messages.FunctionKind, call *messages.CallInfo) (*shell, *fake) {
	f := &fake{functions: []string{"fulfil", "other"}}
	f.statuses = []*messages.Object{becoming("running", "")}
	s := newShell(t, f)
	s.run("spawn", "-g", repo, "-m", "shop", "-n", "shop")
	f.objects = append(f.objects, &messages.Object{Id: "task", Name: "task", Kind: messages.Kind_KIND_TASK, Spec: &messages.Object_Task{Task: &messages.Task{}}})
	for name, kind := range map[string]messages.FunctionKind{"shop.fulfil": messages.FunctionKind_FUNCTION_DURABLE, "shop.other": other} {
		socket, _ := f.find(messages.Kind_KIND_SOCKET, name)
		socket.GetSocket().Kind, socket.GetSocket().Task = kind, "task"
	}
	processor, _ := f.find(messages.Kind_KIND_PROCESSOR, "shop")
	processor.GetProcessor().ResolvedCommit = newerCommit
	f.calls = append(f.calls, call)
	return s, f
}

func TestRollbackWarnsIfNewerCallsCanReachActors(t *testing.T) {
	const method, task = messages.FunctionKind_FUNCTION_METHOD, messages.FunctionKind_FUNCTION_PLAIN
	for _, c := range []struct {
		name, state, commit string
		other               messages.FunctionKind
		warns               bool
	}{
		{"open call", "suspended", newerCommit, method, true},
		{"no actors", "suspended", newerCommit, task, false},
		{"finished call", "finished", newerCommit, method, false},
		{"call of the earlier commit", "suspended", "earlier", method, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _ := deployOrders(t, c.other, &messages.CallInfo{Socket: "shop.fulfil", State: c.state, Commit: c.commit})
			r := s.run("rollback", "shop", "--no-wait")
			if r.code != 0 || strings.Contains(r.err, "warning: shop.fulfil has unfinished calls on commit 0123456") != c.warns {
				t.Errorf("exit code %d, stderr: %s", r.code, r.err)
			}
		})
	}
}

func TestSpawnWarnsThatOpenCallsCannotUseARemovedMethod(t *testing.T) {
	for kind, want := range map[messages.FunctionKind]string{
		messages.FunctionKind_FUNCTION_METHOD: "warning: the method shop.other was removed",
		messages.FunctionKind_FUNCTION_PLAIN:  "socket shop.other: its function was removed, but the socket is kept",
	} {
		call := &messages.CallInfo{State: "suspended", Attempts: 1}
		s, f := deployOrders(t, kind, call)
		socket, _ := f.find(messages.Kind_KIND_SOCKET, "shop.fulfil")
		call.Socket, f.functions = socket.Id, []string{"fulfil"}
		if r := s.run("spawn", "-n", "shop"); r.code != 0 || !strings.Contains(r.err, want) {
			t.Errorf("%v: exit code %d, stderr: %s", kind, r.code, r.err)
		}
	}
}
