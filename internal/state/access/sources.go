package access

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

// sourceNeeds returns the permissions for running a source. It reads with its connection's
// credentials, and calls its targets without another check.
func sourceNeeds(s *messages.Source) []Need {
	connection, _ := s.Origin()
	needs := []Need{everywhere(InitDB), on(messages.Kind_KIND_PROCESSOR, connection, RunTask)}
	kind, target := s.Target()
	if strings.Contains(target, "*") {
		return append(needs, Need{Any: []Right{InitDB}, Gives: Grants([]string{string(RunTask) + " " + target})})
	}
	return append(needs, on(kind, target, RunTask))
}
