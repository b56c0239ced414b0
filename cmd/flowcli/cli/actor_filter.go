package cli

import (
	"context"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/indexkey"
)

// WarnAboutText warns if a filter compares decimals or times as text. The filter may be nil.
func WarnAboutText(ctx context.Context, c *CLI, net *client.Client, class string, where *messages.ActorFilter) {
	if where == nil || class == "" {
		return
	}
	page, _ := net.ListActors(ctx, &messages.ListActorsRequest{Class: class, Rows: 1}) // the lookup reports any error
	for _, index := range page.GetIndexes() {
		if _, byValue := indexkey.SelectValues(index.ValueType, where); byValue || index.Attribute != where.Attribute {
			continue
		}
		const warning = "warning: %s is compared as text, which can miss actors; %s"
		switch {
		case index.ValueType == messages.IndexDecimal:
			c.Notef(warning, index.Attribute, "to compare values, use <, <=, > or >= with an unquoted number")
		case index.ValueType == messages.IndexTime:
			c.Notef(warning, index.Attribute, "to compare times, use <, <=, > or >= with a whole time, such as 2027-02-01T00:00:00Z")
		case where.ByValue:
			c.Notef(warning, index.Attribute, "the class does not declare it as a time, so write the bound like the stored values")
		}
	}
}
