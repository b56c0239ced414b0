package endpoints

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func typedFunction() (f function) {
	for i, p := range []string{"net:number", "count:integer", "zip:string", "gift:boolean", "tags:string[] null", "any:"} {
		name, declared, _ := strings.Cut(p, ":")
		argument := &messages.Argument{Kind: messages.ArgumentKind_POSITIONAL_OR_KEYWORD, Type: declared, Position: int32(i)}
		f.parameters = append(f.parameters, &messages.Object{Name: name, Spec: &messages.Object_Argument{Argument: argument}})
	}
	return f
}

func TestArgumentsFollowDeclaredTypes(t *testing.T) {
	f := typedFunction()
	for _, c := range []struct{ query, body, want string }{
		{"", "net=.5&count=007&zip=12345&gift=on&tags=1&any=1", `any=1 count=7 gift=true net=0.5 tags=["1"] zip="12345" `},
		{"", "net=&zip=&tags=&any=", `any="" zip="" `},
		{"", "tags=a&tags=true&count=00&any=007", `any="007" count=0 tags=["a","true"] `},
		{"count=2&net=9&signature=x", "\uFEFF" + `{"net": 1, "tags": null}`, `net=1 tags=null count=2 `},
		{"", `{"count": 9223372036854775809}`, `count=9223372036854775809 `},
		{"", "net=1,5", `net must be of type number; got "1,5"`},
		{"", "net=-", `net must be of type number; got "-"`},
		{"", `[1, 1.5]`, `count must be of type integer; got 1.5`},
		{"", `{"tags": ["a", 1]}`, `tags must be of type string[] or null; got ["a", 1]`},
		{"", `{"net": 1,}`, `the body is not JSON: invalid character '}' looking for beginning of object key string`},
		{"", "zip=K%F6ln", `form field "zip" is not valid UTF-8; add accept-charset=utf-8 to the form`},
	} {
		r := httptest.NewRequest("POST", "/?"+c.query, strings.NewReader(c.body))
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		arguments, err := f.arguments(httptest.NewRecorder(), r)
		got := ""
		for _, named := range arguments.GetNamed() {
			got += fmt.Sprintf("%s=%s ", named.Name, named.Value)
		}
		if err != nil {
			got = err.Error()
		} else if wrong := f.check(arguments); wrong != nil {
			got = wrong.Error()
		}
		if got != c.want {
			t.Errorf("%s gives %s, want %s", c.body, got, c.want)
		}
	}
}

func TestTheDocumentHasTypes(t *testing.T) {
	text, err := json.Marshal(typedFunction().schema())
	if want := `"tags":{"anyOf":[{"items":{"type":"string"},"type":"array"},{"type":"null"}]}`; err != nil || !strings.Contains(string(text), want) {
		t.Errorf("the schema is %s, %v", text, err)
	}
	for kind, want := range map[messages.FunctionKind]string{messages.FunctionKind_FUNCTION_METHOD: `["respond-async"]`, messages.FunctionKind_FUNCTION_READONLY_METHOD: `["respond-async","read"]`} {
		if text, err := json.Marshal(function{kind: kind}.preferParameter()); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("the preferences of a %v are %s, %v", kind, text, err)
		}
	}
}
