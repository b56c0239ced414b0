package endpoints

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/messages"
)

// callArguments returns the arguments of a call. For a method, the query can name the actor, and the
// body then holds the remaining arguments.
func (f function) callArguments(w http.ResponseWriter, r *http.Request) (*messages.Arguments, error) {
	const name = messages.ActorIDArgument
	ids := r.URL.Query()[name]
	if !f.kind.Method() || len(ids) == 0 || len(f.parameters) == 0 {
		return f.arguments(w, r)
	}
	// The query is edited as text, so that errors in its other fields are still reported.
	fields := slices.DeleteFunc(strings.Split(r.URL.RawQuery, "&"), func(field string) bool {
		values, _ := url.ParseQuery(field)
		return values.Has(name)
	})
	rest := r.Clone(r.Context())
	rest.URL.RawQuery, f.parameters = strings.Join(fields, "&"), f.parameters[1:]
	arguments, err := f.arguments(w, rest)
	switch {
	case err != nil:
		return nil, err
	case len(ids) > 1 || slices.ContainsFunc(arguments.Named, func(n *messages.NamedValue) bool { return n.Name == name }):
		return nil, errors.New(name + " is given more than once")
	case !utf8.ValidString(ids[0]):
		return nil, errors.New(name + " is not valid UTF-8")
	}
	arguments.Positional = slices.Insert(arguments.Positional, 0, quoted(ids[0]))
	return arguments, nil
}

// arguments returns the arguments from a request's body and query.
func (f function) arguments(w http.ResponseWriter, r *http.Request) (*messages.Arguments, error) {
	arguments, unread, err := f.streamed(w, r)
	switch {
	case err != nil:
		return nil, err
	case arguments != nil:
		return f.withQuery(r, arguments)
	case r.ContentLength > messages.MaxValue:
		return nil, &http.MaxBytesError{Limit: messages.MaxValue}
	}
	body, err := readAll(http.MaxBytesReader(w, io.NopCloser(unread), messages.MaxValue), r.ContentLength)
	if err != nil {
		return nil, err
	}
	body = bytes.TrimPrefix(body, []byte("\uFEFF")) // Windows editors add a byte order mark
	if len(bytes.TrimSpace(body)) == 0 {
		return f.encoded("query", r.URL.RawQuery)
	}
	arguments, err = f.inBody(r.Header.Get("Content-Type"), body)
	if err != nil {
		return nil, err
	}
	return f.withQuery(r, arguments)
}

// maxReserved limits the memory that is allocated for a body before it arrives.
const maxReserved = 16 << 10

// readAll is like io.ReadAll, but allocates only once for a small body of the expected size.
func readAll(r io.Reader, expected int64) ([]byte, error) {
	if expected < bytes.MinRead || expected > maxReserved {
		return io.ReadAll(r)
	}
	body := bytes.NewBuffer(make([]byte, 0, expected+bytes.MinRead))
	_, err := body.ReadFrom(r)
	return body.Bytes(), err
}

// withQuery adds the arguments in the query to those of the body.
func (f function) withQuery(r *http.Request, arguments *messages.Arguments) (*messages.Arguments, error) {
	// With a body, the query only fills the remaining parameters, because webhook senders add their
	// own query fields.
	query := r.URL.Query()
	maps.DeleteFunc(query, func(name string, _ []string) bool {
		p := f.parameter(name)
		return p == nil || p.GetArgument().GetKind() != messages.ArgumentKind_KEYWORD_ONLY && slices.Index(f.parameters, p) < len(arguments.Positional)
	})
	for _, named := range arguments.Named {
		query.Del(named.Name)
	}
	more, err := f.fields(query)
	arguments.Named = append(arguments.Named, more.GetNamed()...)
	return arguments, err
}

// inBody accepts JSON with any content type, because curl -d labels it as a form and fetch as text.
// Plain text for a string parameter stays text.
func (f function) inBody(contentType string, body []byte) (*messages.Arguments, error) {
	kind, _, _ := mime.ParseMediaType(contentType) // "" on error
	text := bytes.TrimSpace(body)
	switch {
	case !utf8.Valid(body):
		return nil, errors.New("the request body is not UTF-8 text; send uncompressed JSON or form data, and send binary data as a file: curl -F NAME=@FILE")
	case messages.IsJSON(text):
		if f.takesText() && mayBeText(contentType, text) && !f.namesParameter(text) {
			return messages.Only(quoted(string(body))), nil
		}
		return spread.Data(text)
	case kind == formType && text[0] != '{' && text[0] != '[':
		return f.encoded("form", string(text))
	case kind == "text/plain":
		return messages.Only(quoted(string(body))), nil
	}
	return nil, fmt.Errorf("the body is not JSON: %w", json.Unmarshal(body, new(json.RawMessage)))
}

func (f function) encoded(what, text string) (*messages.Arguments, error) {
	form, err := url.ParseQuery(text)
	if err != nil {
		return nil, fmt.Errorf("cannot parse the %s: %w; percent-encode its values, as curl --data-urlencode does", what, err)
	}
	return f.fields(form)
}

// fields converts a form to named arguments, using the parameter types.
func (f function) fields(form map[string][]string) (*messages.Arguments, error) {
	arguments := &messages.Arguments{}
	for _, name := range slices.Sorted(maps.Keys(form)) {
		if !utf8.ValidString(name) || slices.ContainsFunc(form[name], func(text string) bool { return !utf8.ValidString(text) }) {
			return nil, fmt.Errorf("form field %.60q is not valid UTF-8; add accept-charset=utf-8 to the form", name)
		}
		if value := field(typesOf(f.parameter(name)), form[name]); value != nil {
			arguments.Named = append(arguments.Named, &messages.NamedValue{Name: name, Value: value})
		}
	}
	return arguments, nil
}

// field returns a field's value, or an array if it is repeated. It returns nil for an empty field that
// is not a string.
func field(t types, texts []string) []byte {
	elements, isArray := t.elements()
	if len(texts) == 1 {
		switch value := t.read(texts[0]); {
		case t.allow(value):
			return value
		case texts[0] == "":
			return nil
		case !isArray:
			return value
		}
	}
	values := make([][]byte, len(texts))
	for i, text := range texts {
		values[i] = elements.read(text)
	}
	return fmt.Appendf(nil, "[%s]", bytes.Join(values, []byte(",")))
}
