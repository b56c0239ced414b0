package api_test

import (
	"net/http"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/api/apitest"
	"github.com/elasticcode/flow/messages"
)

// TestPagesOfChosenSitesCallFunctions checks that allowed sites can only call functions, and that
// other sites can do nothing.
func TestPagesOfChosenSitesCallFunctions(t *testing.T) {
	const shop, other = "https://shop.example", "https://other.example"
	s := apitest.Serve(t, func(c *api.Config) { c.Pages = []string{shop} })
	s.Quickstart(1)
	if _, err := s.Objects.Update(s.Within(), connect.NewRequest(&messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: "proc1", Fields: []string{"processor.endpoint"}, Object: &messages.Object{
		Spec: &messages.Object_Processor{Processor: &messages.Processor{Endpoint: "/shop"}}}})); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		method, path, origin, host string
		want                       int
	}{
		{"OPTIONS", "/shop/emit_one", shop, "", 204}, {"POST", "/shop/emit_one", shop, "", 200}, {"GET", "/shop", shop, "", 200},
		{"POST", "/shop/emit_one", other, "", 403}, {"POST", "/shop/emit_one", shop, "evil.example", 403}, {"POST", "/shop/emit_one", "null", "", 403},
		{"POST", "/flow.v1.Tasks/Run", shop, "", 403}, {"GET", "/healthz", shop, "", 403}, {"GET", "/flow.v1/watch/proc1.Cart/ada", shop, "", 403},
	} {
		r, err := http.NewRequestWithContext(s.Within(), test.method, s.URL+test.path, strings.NewReader("1"))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Origin", test.origin)
		r.Header.Set("Sec-Fetch-Site", "cross-site")
		r.Header.Set("Content-Type", "application/json")
		if test.host != "" {
			r.Host = test.host
		}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		allowed := response.Header.Get("Access-Control-Allow-Origin")
		if response.StatusCode != test.want || (allowed == test.origin) != (test.want < 300) {
			t.Errorf("%s %s from %s: %d, allowed %q", test.method, test.path, test.origin, response.StatusCode, allowed)
		}
		for _, name := range []string{"Authorization", "Content-Type", "Flow-Run-Tag", "Idempotency-Key", "Prefer"} {
			if strings.Contains(response.Header.Get("Access-Control-Allow-Headers"), name) != (test.method == "OPTIONS") {
				t.Errorf("%s %s: the allowed headers are wrong for %s", test.method, test.path, name)
			}
		}
	}
}

func TestSitesMustBeOrigins(t *testing.T) {
	for site, good := range map[string]bool{"https://shop.example": true, "http://localhost:3000": true, "shop.example": false, "https://shop.example/": false, "https://Shop.example": false, "*": false, "": false} {
		if err := api.CheckSite(site); (err == nil) != good {
			t.Errorf("%q: %v", site, err)
		}
	}
}
