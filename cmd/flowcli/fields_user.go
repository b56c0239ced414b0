package main

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

var userFields = []field{
	{path: "user.email", long: "email", short: "e", usage: "email address of the user"},
	{path: "user.password", long: "password", short: "p", usage: "password of the user; if omitted, you are prompted for it"},
	{path: "user.roles", long: "role", form: asWords, usage: `comma-separated roles: admin, operator, viewer, author, or any other role in "flowcli ls roles"`},
	{path: "user.service", long: "service", form: asSwitch, only: onAdd, usage: "create a service account, which has tokens but no password"},
	{path: "enabled", long: "enabled", form: asBoolean, only: onUpdate, usage: "whether the user can access the network"},
}

var userColumns = standard(
	text("Email", func(o *messages.Object) string { return o.GetUser().GetEmail() }),
	text("Roles", func(o *messages.Object) string { return strings.Join(o.GetUser().GetRoles(), ", ") }),
	text("Privileges", func(o *messages.Object) string { return strings.Join(o.GetUser().GetPrivileges(), ", ") }),
	text("Enabled", func(o *messages.Object) string { return map[bool]string{true: "yes", false: "no"}[o.Enabled] }),
)

var roleColumns = standard(
	text("Privileges", func(o *messages.Object) string { return strings.Join(o.GetRole().GetPrivileges(), ", ") }),
)

var tokenColumns = standard(
	text("Description", func(o *messages.Object) string { return o.GetToken().GetDescription() }),
	text("Good For", func(o *messages.Object) string { return orAll(o.GetToken().GetPrivileges()) }),
	text("Ends", func(o *messages.Object) string { return ends(o.GetToken().GetEnds()) }),
)

func orAll(privileges []string) string {
	if len(privileges) == 0 {
		return "all that its user may do"
	}
	return strings.Join(privileges, ", ")
}

func ends(at int64) string {
	if at == 0 {
		return "never"
	}
	return clock(at)
}
