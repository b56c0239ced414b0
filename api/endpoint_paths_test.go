package api_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestOnlyThoseWhoMayDoAllSetPathsThatAreNotServed(t *testing.T) {
	for _, closed := range []bool{true, false} {
		s := begin(t, closed, []string{"CREATE", "READ", "UPDATE"})
		set := func(name, path, user string) (int, string) {
			return s.post("Objects/Update", `{"kind": "KIND_PROCESSOR", "name": "`+name+`", "object": {"processor": {"endpoint": "`+path+`"}}, "fields": ["processor.endpoint"]}`, tokenOf(user))
		}
		set("proc1", "/orders", "admin")
		s.post("Objects/Create", `{"object": {"kind": "KIND_PROCESSOR", "name": "later", "processor": {"gitrepo": "file:///repo", "module": "pyfi.processors.sample"}}}`, tokenOf("right"))
		for _, c := range [][2]string{{"/ui", "the node's own"}, {"http://shop/x", "not a plain path"}, {"orders/", "proc1 has the path"}} {
			if status, body := set("later", c[0], "right"); (status != http.StatusOK) != closed || strings.Contains(body, c[1]) != closed {
				t.Errorf("closed %v, %s: %d %s", closed, c[0], status, body)
			}
			if status, body := set("later", c[0], "admin"); status != http.StatusOK {
				t.Errorf("an admin, %s: %d %s", c[0], status, body)
			}
		}
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL+"/orders/emit_one", strings.NewReader("1"))
		request.Header.Set("Authorization", "Bearer "+tokenOf("admin"))
		answer, err := s.client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		if answer.Body.Close(); answer.StatusCode != http.StatusOK {
			t.Errorf("the older processor lost its path: %s", answer.Status)
		}
	}
}
