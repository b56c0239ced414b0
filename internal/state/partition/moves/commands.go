package moves

import "github.com/elasticcode/flow/internal/state/partition/apply"

// Commands are the messages of the protocol.
var Commands = []apply.Command{apply.Always(ConfigureClass), apply.Always(ReceiveActors), apply.Always(WantActor),
	apply.Always(RemoveClass), apply.Always(SetLowSpace)}

// Protocol implements apply.Moves.
type Protocol struct{}
