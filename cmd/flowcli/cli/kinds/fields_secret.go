package kinds

import (
	"strings"

	"github.com/elasticcode/flow/messages"
)

const SecretValuePath = "secret.value"

var secretFields = []Field{
	{Path: SecretValuePath, Long: "file", Short: "f", Form: AsSecretFile, Usage: "file that contains the value (default stdin, or a prompt in a terminal)"},
	{Path: "secret.description", Long: "description", Usage: "free-form description"},
}

var secretColumns = standard(
	TextColumn("Used By", func(o *messages.Object) string { return strings.Join(o.GetSecret().GetUsedBy(), ", ") }),
	TextColumn("Description", func(o *messages.Object) string { return o.GetSecret().GetDescription() }),
)
