package api_test

import (
	"net/http"
	"testing"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/messages"
)

// The name of an app's class does not contain its processor, which permissions apply to.
func TestClassNeedsPermissionsOnItsOwnProcessor(t *testing.T) {
	s := access(t, []string{"ALL app"})
	const method = "other.tasks.Cart.add"
	s.Must(messages.Meta, &messages.Create{Functions: []*messages.Function{{Name: method, Kind: messages.FunctionKind_FUNCTION_METHOD}},
		Object: &messages.Object{Id: uuid.NewString(), Name: "app", Kind: messages.Kind_KIND_PROCESSOR, Owner: "admin",
			Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: "file:///repo", Module: "m"}}}})
	s.Must(messages.Meta, &messages.Create{Object: &messages.Object{Id: uuid.NewString(), Name: method, Kind: messages.Kind_KIND_SOCKET, Owner: "admin",
		Spec: &messages.Object_Socket{Socket: &messages.Socket{Processor: "app", Queue: "q", Function: method}}}})
	for _, class := range []string{"other.tasks.Cart", "app.other.tasks.Cart"} {
		request := `{"class": "` + class + `"}`
		s.answers(tokenOf("right"), "Actors/List", request, http.StatusOK, "")
		s.answers(tokenOf("other"), "Actors/List", request, http.StatusNotFound, "other.tasks: not found") // this user has ALL other.*
	}
}
