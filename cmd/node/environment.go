package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/messages/nearest"
)

// variable returns the environment variable for a flag.
func variable(flag string) string {
	return "FLOW_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// spreadDelayVariable lets end-to-end tests shorten config.Config.SpreadDelay. It is not a setting for users.
const spreadDelayVariable = "FLOW_TEST_SPREAD_DELAY"

// scrubDelayVariable does the same for config.Config.ScrubDelay.
const scrubDelayVariable = "FLOW_TEST_SCRUB_DELAY"

// foreignVariables lists the variables that flowcli, the clients, running calls and this project's tests use.
var foreignVariables = []string{"FLOW_API", "FLOW_USER", "FLOW_TOKEN", "FLOW_PASSWORD", "FLOW_CA", "FLOW_CALL", "FLOW_SOCKET", "FLOW_ATTEMPT", "FLOW_TRACKING", "FLOW_WORKER", "FLOW_BIN", "FLOW_SEED", tokenVariable, spreadDelayVariable, scrubDelayVariable}

// unknownVariables returns a warning for each FLOW_ variable that matches no setting and may be misspelled.
func unknownVariables(f *pflag.FlagSet, environ []string) (all []string) {
	var names []string
	f.VisitAll(func(flag *pflag.Flag) { names = append(names, variable(flag.Name)) })
	for _, v := range environ {
		name, _, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "FLOW_") || slices.Contains(names, name) || slices.Contains(foreignVariables, name) {
			continue
		}
		says := fmt.Sprintf("%s: unknown setting", name)
		if near := nearest.Name(name, names); near != "" {
			says += fmt.Sprintf("; did you mean %s?", near)
		}
		all = append(all, says)
	}
	return all
}
