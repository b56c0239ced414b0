package webhooks

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/connectors/signature"
	"github.com/elasticcode/flow/messages"
)

func TestACallDoesNotStoreASignatureThatCanBeReplayed(t *testing.T) {
	for _, row := range []struct {
		verify, header string
		isStored       bool
	}{
		{messages.VerifyGitHub, "X-Hub-Signature-256", false},
		{messages.VerifyShopify, "X-Shopify-Hmac-SHA256", false},
		{messages.VerifyGitHub, "X-GitHub-Delivery", true},
		{messages.VerifyStripe, "Stripe-Signature", true},  // it covers the time and the event's ID
		{messages.VerifyNone, "X-Hub-Signature-256", true}, // the function may verify it
	} {
		r := httptest.NewRequest(http.MethodPost, "/_hooks/paid", nil)
		r.Header.Set(row.header, "value")
		if stored := string(encodeRequest(r, nil, signature.Named(row.verify))); strings.Contains(stored, "value") != row.isStored {
			t.Errorf("%s with %s is stored as %s", row.verify, row.header, stored)
		}
	}
}
