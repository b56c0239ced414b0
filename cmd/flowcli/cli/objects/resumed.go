package objects

import (
	"github.com/elasticcode/flow/cmd/flowcli/cli"
	"github.com/elasticcode/flow/messages"
)

// NoteResumed warns that a restart has ended a processor's pause. before is nil if it could not be read.
func NoteResumed(c *cli.CLI, before *messages.Object) {
	if before.GetRequestedStatus() == "paused" {
		c.Notef("warning: processor %s was paused, and this command has resumed it; pause it again with `flowcli proc pause %[1]s`, "+
			"or use `flowcli socket pause SOCKET`, which lasts through deployments", before.Name)
	}
}
