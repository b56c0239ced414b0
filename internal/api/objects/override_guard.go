package objects

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/messages"
)

// checkOverrides refuses a new commit if an override would hide its change of a function. fresh has the
// processor's new settings, and commit is what they resolve to. keys is as in inspectWith.
func (o *Service) checkOverrides(ctx context.Context, op string, processor *messages.Object, fresh *messages.Processor, commit string, keys bool) error {
	source, ok := o.source.(backend.Overrides)
	old, fresh := proto.CloneOf(processor.GetProcessor()), proto.CloneOf(fresh)
	old.Commit, old.Apart = messages.RepositoryCommit(old.ResolvedCommit), false // the node has already read it
	fresh.Commit, fresh.Apart = messages.RepositoryCommit(commit), !keys
	isNew := fresh.Commit != old.Commit && fresh.Commit != messages.RepositoryCommit(old.GetServing().GetCommit())
	if !ok || len(fresh.Overrides) == 0 || fresh.BuiltinEcho || fresh.External || old.Commit == "" || !isNew {
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	function, err := "", o.loadUpload(bounded, old, processor) // another server may have received the old commit
	if err == nil {
		function, err = source.HiddenChange(bounded, old, fresh)
	}
	subject := subjectOf(processor.Kind, processor.Name)
	if err != nil {
		return messages.Errorf(messages.Conflict, op, subject, "cannot check whether an override hides a change of the new commit: %v", err).
			WithHint("try again, or remove the overrides that `flowcli ls tasks` shows")
	}
	if function == "" {
		return nil
	}
	return messages.Errorf(messages.Conflict, op, subject, "the new commit changes the function %s, but its override would keep running instead", function).
		WithHint("remove the override with `flowcli task code %s.%s --remove`, or first replace it with the new commit's function, so that the old one never runs", processor.Name, function)
}
