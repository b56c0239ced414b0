package access

import (
	"slices"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/sinkurl"
)

// nodeIdentity is required to let a sink authenticate as the node, for example with its AWS role.
var nodeIdentity = Need{Any: []Right{All}}

// sinkAddress returns the permissions for setting a sink's address. The stored secret is not known
// here, so a request that leaves the secret alone must cover both a sink with one and one without.
func sinkAddress(s *messages.Sink, set func(field string) bool) []Need {
	if s == nil || !set("sink.to") {
		return nil
	}
	address, err := sinkurl.Parse(s.To)
	switch {
	case err != nil: // The API rejects an invalid address.
		return nil
	case address.Kind == sinkurl.Socket:
		return []Need{on(messages.Kind_KIND_SOCKET, sinkurl.SocketOf(address.String()), RunTask)}
	case address.Kind == sinkurl.Connection:
		connection, _ := sinkurl.ConnectionOf(s.To)
		return []Need{on(messages.Kind_KIND_PROCESSOR, connection, RunTask)}
	case address.UsesNodeIdentity(set("sink.secret") && s.Secret != ""):
		return []Need{nodeIdentity}
	case address.Kind != sinkurl.Directory && !set("sink.secret"):
		return []Need{{Any: []Right{ReadSecret}}} // The new server receives the stored secret.
	}
	return nil
}

// sinkSecretRemoval returns the permissions for removing a sink's secret while keeping its address.
// The sink may then fall back to the node's credentials.
func sinkSecretRemoval(m *messages.UpdateRequest) []Need {
	if slices.Contains(m.Fields, "sink.secret") && !slices.Contains(m.Fields, "sink.to") && m.Object.GetSink().GetSecret() == "" {
		return []Need{nodeIdentity}
	}
	return nil
}

// CannotExport returns why a user's sinks must not receive calls, or "". roles has the custom roles by name.
func CannotExport(user *messages.Object, roles map[string]*messages.Role) string {
	if !user.Enabled {
		return user.Name + " is disabled"
	}
	u := User{Name: user.Name, Grants: GrantsOf(user.GetUser(), roles), Revoked: Grants(user.GetUser().GetRevoked())}
	if ok, _ := u.Has(readSocket); !ok {
		return user.Name + " lacks " + string(readSocket) + " on everything"
	}
	return ""
}
