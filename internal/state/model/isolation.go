package model

import (
	"slices"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/storedtext"
	"github.com/elasticcode/flow/messages"
)

// Isolation modes, which decide how a node protects its files and keys from functions.
const (
	IsolationAll    = "user"   // each processor runs as its own user
	IsolationOthers = "others" // isolated processors do; the others run as the node's user
	IsolationSpace  = "space"  // like admins, but functions cannot see the node's files
	IsolationNone   = "none"   // by configuration, everything runs as the node's user
	IsolationUnable = "admins" // the node cannot isolate, and runs only processors that do not need it
)

// KeepsApart reports whether a processor becomes isolated when a non-admin user changes its code.
func KeepsApart(view kv.View) bool { return network(view).GetNetwork().GetApart() }

// takesApart reports whether a node runs isolated processors.
func takesApart(node *messages.Object) bool {
	return slices.Contains([]string{IsolationAll, IsolationOthers, IsolationNone}, node.GetNode().GetIsolation())
}

// KnowsApart returns an error while some nodes may not support isolation.
func KnowsApart(view kv.View, op, subject string) *messages.Error {
	if level := FeatureLevel(view); level < messages.LevelApart {
		return messages.Errorf(LowLevelKind(level), op, subject, "upgrade required: the network is at feature level %d, but isolation needs level %d", level, messages.LevelApart).
			WithHint("flowcli upgrade check lists the nodes that need an upgrade")
	}
	return nil
}

// setApart marks a processor as isolated if a non-admin user changed its code. before is the
// previous version, or nil for a new processor.
func (c *change) setApart(before, o *messages.Object, by *messages.By) {
	if c.together != nil {
		by = c.together.by
	}
	changed := before == nil || !sameCode(codeOf(before.GetProcessor()), codeOf(o.GetProcessor())) ||
		FeatureLevel(c) >= messages.LevelApps && !slices.Equal(before.GetProcessor().BuildSecrets, o.GetProcessor().BuildSecrets) ||
		!slices.Equal(before.GetProcessor().Env, o.GetProcessor().Env) // variables can load other code
	if _, builtin := messages.BuiltinOf(o.GetProcessor().Gitrepo); builtin && !changed && FeatureLevel(c) >= messages.LevelExpressions {
		changed = !slices.Equal(before.GetProcessor().Secrets, o.GetProcessor().Secrets) // they decide what a connection reaches
	}
	if (by.GetLimited() || hasNonAdminCode(c, o)) && changed && FeatureLevel(c) >= messages.LevelApart && KeepsApart(c) {
		o.GetProcessor().Apart = true
	}
}

// isApart reports whether a processor is isolated. The flag is ignored below LevelApart, as on
// older nodes.
func isApart(view kv.View, o *messages.Object) bool {
	return o.GetProcessor().GetApart() && FeatureLevel(view) >= messages.LevelApart
}

// isolationProblem returns the reason why no node can run an isolated processor, or "" if one can.
func (c *change) isolationProblem(o *messages.Object) string {
	if !isApart(c, o) || o.GetProcessor().RunsExternally() || slices.ContainsFunc(allNodes(c), takesApart) {
		return ""
	}
	return storedtext.NoIsolation.At(FeatureLevel(c), o.Name)
}
