package model

import "github.com/elasticcode/flow/messages"

// setCommitLevel records the feature level at which a processor's commit was deployed. A commit that is
// pending, serving or the previous one keeps its level, because durable calls may be pinned to it.
// old is nil for a new processor.
func (c *change) setCommitLevel(old *messages.Object, p *messages.Processor) {
	level := FeatureLevel(c)
	if level < messages.LevelEarlyVariables || p.BuiltinEcho || p.RunsExternally() {
		return
	}
	if p.CommitLevel = level; old == nil {
		return
	}
	for _, known := range []*messages.Code{codeOf(old.GetProcessor()), old.GetProcessor().Serving, Previous(c, old.Id).Code} {
		if known != nil && messages.RepositoryCommit(known.Commit) == messages.RepositoryCommit(p.ResolvedCommit) {
			p.CommitLevel = known.CommitLevel
			return
		}
	}
}
