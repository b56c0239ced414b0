package node

import (
	"fmt"

	"github.com/elasticcode/flow/internal/state/access"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// checkSinkOwner returns an error if a sink's owner can no longer read the calls that it exports.
func checkSinkOwner(view kv.View, id string) error {
	sink, _ := model.Get(view, messages.Kind_KIND_SINK, id)
	owner := model.SinkOwner(view, sink)
	if owner == nil {
		return nil
	}
	roles := map[string]*messages.Role{}
	for _, name := range owner.GetUser().Roles {
		role, _ := model.Get(view, messages.Kind_KIND_ROLE, name)
		roles[name] = role.GetRole()
	}
	if problem := access.CannotExport(owner, roles); problem != "" && model.LosesAccess(view, owner) {
		return fmt.Errorf("the sink is suspended, because its owner %s; restore the user's access, or become the owner with `flowcli update sink %s --to ADDRESS`", problem, sink.Name)
	}
	return nil
}
