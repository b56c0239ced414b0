package doctor

import (
	"context"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
)

// examineCodeChanges reports the warnings about each processor's latest change of code.
func examineCodeChanges(ctx context.Context, net *client.Client) (findings []Finding) {
	request := &messages.ListRequest{Kind: messages.Kind_KIND_PROCESSOR, CodeChanges: true}
	for {
		page, _ := net.List(ctx, request) // other checks report errors
		for _, change := range page.GetCodeChanges() {
			findings = append(findings, Finding{"code of " + change.Processor, Warn, change.Subject + ": " + change.Message, change.Remedy})
		}
		if request.PageToken = page.GetNextPageToken(); request.PageToken == "" {
			return findings
		}
	}
}
