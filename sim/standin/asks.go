package standin

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// converse answers an event of the child that was submitted last, and then asks it.
func (in *instance) converse() {
	if in.version() < 2 {
		return
	}
	child := in.requests[len(in.requests)-1]
	for _, kind := range []messages.RequestKind{messages.RequestKind_REQUEST_ANSWER, messages.RequestKind_REQUEST_ASK} {
		r := &messages.Request{Kind: kind, Of: child.Number, Event: events[0], Arguments: arguments(fmt.Sprint(in.seen, kind))}
		in.request(r, fmt.Sprintf("%s\n%x\n%d", kind, child.Digest, child.Ordinal))
	}
	in.open = append(in.open, uint32(len(in.requests)))
}

// reply replies to an answer that the program has consumed, if it is an ask.
func (in *instance) reply(answer *messages.TurnInput) {
	if len(answer.Ask) > 0 {
		in.replies = append(in.replies, &messages.AskReply{Ask: answer.Ask, Value: encode(in.seen)})
	}
}

// conversation returns a step that submits a durable child, and sends it an answer and an ask.
func (g *generator) conversation() Step {
	listen := Step{Do: doEvent, Target: events[0], Millis: g.millis(100)}
	program := pick(g, []Step{listen}, []Step{listen, listen}, []Step{listen, {Do: doContinue}, listen})
	return Step{Do: doAsk, Target: pick(g, Processors...) + ".saga", Args: raw(keys[0], program), Count: 1}
}
