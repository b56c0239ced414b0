package kinds

import (
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

var userFields = []Field{
	{Path: "user.email", Long: "email", Short: "e", Usage: "email address of the user"},
	{Path: "user.password", Long: "password", Short: "p", Usage: "password of the user; if omitted, you are prompted for it"},
	{Path: "user.roles", Long: "role", Form: AsWords, Usage: `comma-separated roles: admin, operator, viewer, author, or any other role in "flowcli ls roles"`},
	{Path: "user.service", Long: "service", Form: AsSwitch, Only: OnAdd, Usage: "create a service account, which has tokens but no password"},
	{Path: "enabled", Long: "enabled", Form: AsBoolean, Only: OnUpdate, Usage: "whether the user can access the network"},
}

var userColumns = standard(
	TextColumn("Email", func(o *messages.Object) string { return o.GetUser().GetEmail() }),
	TextColumn("Roles", func(o *messages.Object) string { return strings.Join(o.GetUser().GetRoles(), ", ") }),
	TextColumn("Privileges", func(o *messages.Object) string { return strings.Join(o.GetUser().GetPrivileges(), ", ") }),
	TextColumn("Enabled", func(o *messages.Object) string { return map[bool]string{true: "yes", false: "no"}[o.Enabled] }),
)

var roleColumns = standard(
	TextColumn("Privileges", func(o *messages.Object) string { return strings.Join(o.GetRole().GetPrivileges(), ", ") }),
)

var tokenColumns = standard(
	TextColumn("Description", func(o *messages.Object) string { return o.GetToken().GetDescription() }),
	TextColumn("Good For", func(o *messages.Object) string { return orAll(o.GetToken().GetPrivileges()) }),
	TextColumn("Ends", func(o *messages.Object) string { return ExpiryText(o.GetToken().GetEnds()) }),
)

func orAll(privileges []string) string {
	if len(privileges) == 0 {
		return "all that its user may do"
	}
	return strings.Join(privileges, ", ")
}

func ExpiryText(at int64) string {
	if at == 0 {
		return "never"
	}
	return view.Clock(at)
}

var joinTokenColumns = standard(
	reference("Scheduler", messages.Kind_KIND_SCHEDULER, func(o *messages.Object) string { return o.GetJoinToken().GetScheduler() }),
	TextColumn("Expires", func(o *messages.Object) string { return ExpiryText(o.GetJoinToken().GetEnds()) }),
	reference("Processor", messages.Kind_KIND_PROCESSOR, func(o *messages.Object) string { return o.GetJoinToken().GetProcessor() }),
)
