package workflow

import (
	"strconv"

	"github.com/elasticcode/flow/messages"
)

// openSwitch starts the evaluation of a switch's conditions, and stores the input for the branch.
func (e *Engine) openSwitch(n uint32, input []byte) {
	if branch, ok := e.skips(n); ok {
		e.noteBranch(n, e.part(branch).Index-1)
		e.begins(branch, input)
		return
	}
	e.keepInput(n, input)
	e.begins(n+1, input)
}

// choose starts the branch whose index the evaluation returned. If there is no such branch, the
// switch returns its input.
func (e *Engine) choose(n uint32, index []byte) {
	input := e.takeInput(n)
	for branch := e.part(n + 1).End; branch < e.part(n).End; branch = e.part(branch).End {
		if string(index) == strconv.Itoa(int(e.part(branch).Index)-1) {
			e.noteBranch(n, e.part(branch).Index-1)
			e.begins(branch, input)
			return
		}
	}
	e.noteBranch(n, e.part(n).Members-1)
	e.ends(Step{Part: n}, orNull(input))
}

// noteBranch stores a switch's choice for readers. They cannot always infer it, because a branch
// need not make a call, and retention can drop the calls that it made.
func (e *Engine) noteBranch(n, index uint32) {
	if e.Level >= messages.LevelSwitchBranches {
		e.note(n, 0, cell{kind: finishedCell, value: strconv.AppendUint(nil, uint64(index), 10)})
	}
}

// notedBranch returns what noteBranch has stored.
func (e *Engine) notedBranch(n uint32) (index uint32, ok bool) {
	value, ok := e.tx.Get(noteKey(e.place, n, 0))
	if !ok {
		return 0, false
	}
	i, err := strconv.ParseUint(string(readCell(value).value), 10, 32)
	return uint32(i), err == nil
}
