package source

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"os/exec"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/elasticcode/flow/messages"
)

// shell is code of bash, and of any language as executables: the functions of a script, or the programs of a folder.
// The node's Python starts them.
type shell struct{ source *Source }

func (shell) functions(_ context.Context, p *messages.Processor, m module, commit string, text []byte) ([]*messages.Function, error) {
	if m.programs != nil {
		if len(p.GetOverrides()) > 0 {
			return nil, messages.Errorf(messages.Invalid, "read code", "function "+p.GetOverrides()[0].GetFunction(), "no text can be put in the place of a program").
				WithHint("commit it to the repository, and restart the processor")
		}
		var functions []*messages.Function
		for _, name := range slices.Sorted(maps.Keys(m.programs)) {
			functions = append(functions, &messages.Function{Name: name, Doc: m.programs[name], Parameters: words()})
		}
		return functions, nil
	}
	functions, err := shellFunctions(text, m.file)
	reason := ""
	if err != nil {
		reason = err.Error()
	}
	if functions, err = readable(m, commit, "bash", functions, reason); err != nil {
		return nil, err
	}
	return override(m, functions, p.GetOverrides(), "bash", func(text []byte) ([]*messages.Function, string, error) {
		found, err := shellFunctions(text, "the text")
		if err != nil {
			return nil, err.Error(), nil
		}
		return found, "", nil
	})
}

// words are the parameters of every program: any number of words, and variables by name.
func words() []*messages.Parameter {
	return []*messages.Parameter{{Name: "words", Kind: messages.ArgumentKind_VAR_POSITIONAL}, {Name: "variables", Kind: messages.ArgumentKind_VAR_KEYWORD}}
}

// shellFunctions gives the functions at the top of a script whose names do not begin with _. One that is defined
// again takes the first one's place.
func shellFunctions(text []byte, file string) (functions []*messages.Function, err error) {
	if ends := bytes.Count(text, []byte("\n")); ends > 0 && ends == bytes.Count(text, []byte("\r\n")) { // the parser takes them, and bash does not
		return nil, errors.New("its lines end with CRLF; save it with LF")
	}
	script, err := syntax.NewParser(syntax.KeepComments(true), syntax.Variant(syntax.LangBash)).Parse(bytes.NewReader(text), file)
	if err != nil {
		return nil, err
	}
	for _, s := range script.Stmts {
		f, ok := s.Cmd.(*syntax.FuncDecl)
		if !ok || f.Name == nil || strings.HasPrefix(f.Name.Value, "_") {
			continue
		}
		var doc []string
		for _, c := range s.Comments {
			if c.Pos().Line() < s.Pos().Line() && !strings.HasPrefix(c.Text, "!") {
				doc = append(doc, strings.TrimSpace(c.Text))
			}
		}
		found := &messages.Function{Name: f.Name.Value, Doc: strings.Join(doc, "\n"), Parameters: words(), Source: string(text[s.Pos().Offset():s.End().Offset()])}
		if at := slices.IndexFunc(functions, func(other *messages.Function) bool { return other.Name == found.Name }); at >= 0 {
			functions[at] = found
			continue
		}
		functions = append(functions, found)
	}
	return functions, nil
}

func (l shell) prepare(ctx context.Context, p *messages.Processor, c checkout, _ func(string), e *messages.Environment) error {
	bash, err := exec.LookPath("bash")
	if err != nil {
		return messages.Errorf(messages.NotFound, "find shell", "bash", "this node has no such program").WithHint("install it")
	}
	runs, err := l.source.interpreter(ctx, &messages.Processor{})
	if err != nil {
		return err
	}
	e.Interpreter, e.Shell, e.ModulePath, e.Programs, e.Overrides = runs.Path, bash, c.module.file, c.module.programs, p.GetOverrides()
	return nil
}
