package moves

import "github.com/elasticcode/flow/internal/state/partition/apply"

// Commands are the messages of the protocol. The model and the other partitions send them through their outboxes.
var Commands = []apply.Command{apply.Always(ConfigureClass), apply.Always(ReceiveActors), apply.Always(WantActor)}

// Protocol implements apply.Moves.
type Protocol struct{}
