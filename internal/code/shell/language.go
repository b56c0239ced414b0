package shell

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

// Language parses and prepares the functions of a bash script, or a directory of executables.
// The node's Python starts them.
type Language struct {
	TempDir    string // on the same file system as the checkouts
	FindPython func(context.Context, *messages.Processor) (build.Interpreter, error)
}

// Functions returns a module's public functions with the processor's overrides, without running them.
func (Language) Functions(_ context.Context, p *messages.Processor, m module.Module, commit string, text []byte) ([]*messages.Function, error) {
	if m.Programs != nil {
		if len(p.GetOverrides()) > 0 {
			return nil, messages.Errorf(messages.Invalid, "read code", "function "+p.GetOverrides()[0].GetFunction(), "this function is an executable file, so its code cannot be overridden").
				WithHint("commit the change to the repository, and restart the processor")
		}
		var functions []*messages.Function
		for _, name := range slices.Sorted(maps.Keys(m.Programs)) {
			functions = append(functions, &messages.Function{Name: name, Doc: m.Programs[name], Parameters: words()})
		}
		return functions, nil
	}
	functions, err := shellFunctions(text, m.File)
	if err == nil {
		err = checkMainPart(text, m.File)
	}
	reason := ""
	if err != nil {
		reason = err.Error()
	}
	if functions, err = module.CheckParsed(m, commit, "bash", functions, reason); err != nil {
		return nil, err
	}
	return module.ApplyOverrides(m, functions, p.GetOverrides(), "bash", func(text []byte) ([]*messages.Function, string, error) {
		found, err := shellFunctions(text, "the source code")
		if err != nil {
			return nil, err.Error(), nil
		}
		return found, "", nil
	})
}

// words returns the parameters of every program: any positional arguments, and named variables.
func words() []*messages.Parameter {
	return []*messages.Parameter{{Name: "words", Kind: messages.ArgumentKind_VAR_POSITIONAL}, {Name: "variables", Kind: messages.ArgumentKind_VAR_KEYWORD}}
}

// parseScript parses a script. It also returns the text without a byte order mark, which bash would take for a command.
func parseScript(text []byte, file string) (*syntax.File, []byte, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	script, err := syntax.NewParser(syntax.KeepComments(true), syntax.Variant(syntax.LangBash)).Parse(bytes.NewReader(text), file)
	if before, _, found := bytes.Cut(text, []byte("\r\n")); err != nil && found {
		err = fmt.Errorf("%w; %w", err, crlfError(1+bytes.Count(before, []byte("\n"))))
	}
	return script, text, err
}

func crlfError(line int) error {
	return fmt.Errorf("line %d ends with CRLF; save the script with LF line endings", line)
}

// strayCarriageReturn returns the first line that ends with CRLF outside of comments, quotes and here-documents,
// or 0. The parser accepts such a line, but bash takes the CR for part of a word.
func strayCarriageReturn(script *syntax.File, text []byte) int {
	if !bytes.Contains(text, []byte("\r\n")) {
		return 0
	}
	code := bytes.Clone(text)
	blank := func(from, to uint) {
		for i := from; i < min(to, uint(len(code))); i++ {
			if code[i] == '\r' {
				code[i] = ' '
			}
		}
	}
	syntax.Walk(script, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.SglQuoted, *syntax.DblQuoted:
			blank(n.Pos().Offset(), n.End().Offset())
		case *syntax.Comment:
			at := n.Pos().Offset()
			blank(at, at+uint(bytes.IndexByte(text[at:], '\n')+1))
		case *syntax.Redirect:
			if n.Hdoc != nil {
				// The last line of the range is the delimiter, which a CR breaks.
				from := n.Hdoc.Pos().Offset()
				blank(from, from+uint(bytes.LastIndexByte(text[from:min(n.Hdoc.End().Offset(), uint(len(text)))], '\n')+1))
			}
		}
		return true
	})
	before, _, found := bytes.Cut(code, []byte("\r\n"))
	if !found {
		return 0
	}
	return 1 + bytes.Count(before, []byte("\n"))
}

// checkMainPart returns an error if a command after the last function would run before every call.
func checkMainPart(text []byte, file string) error {
	script, _, err := parseScript(text, file)
	if err != nil {
		return err
	}
	if s := findMainPart(script).unclear; s != nil {
		return fmt.Errorf("the command in line %d would run before every call, because it is outside any function. If it is setup code, move it above the function definitions. Otherwise, move it into a function named main", s.Pos().Line())
	}
	return nil
}

// shellFunctions returns a script's top-level functions whose names do not start with _. A later
// definition replaces an earlier one.
func shellFunctions(text []byte, file string) (functions []*messages.Function, err error) {
	script, text, err := parseScript(text, file)
	if err != nil {
		return nil, err
	}
	if line := strayCarriageReturn(script, text); line > 0 {
		return nil, crlfError(line)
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

// Prepare records in e how to run a checkout's script or programs.
func (l Language) Prepare(ctx context.Context, p *messages.Processor, c build.Checkout, _ func(string), e *messages.Environment) error {
	bash, err := exec.LookPath("bash")
	if err != nil {
		return messages.Errorf(messages.NotFound, "find shell", "bash", "program not found on this node").WithHint("install bash on each node")
	}
	runs, err := l.FindPython(ctx, &messages.Processor{})
	if err != nil {
		return err
	}
	e.Interpreter, e.Shell, e.ModulePath, e.Programs, e.Overrides = runs.Path, bash, c.Module.File, c.Module.Programs, p.GetOverrides()
	if c.Module.Programs != nil {
		return nil
	}
	if err := l.skipMainPart(c, e); err != nil {
		return messages.Errorf(messages.Unavailable, "read module", c.Module.Name, "%v", err)
	}
	return nil
}

// skipMainPart makes workers load a copy of the script without its main part, if it has one. The copy
// is in the same folder, because scripts find their other files through BASH_SOURCE.
// Nothing is rejected here: a processor that an earlier release accepted must keep running.
func (l Language) skipMainPart(c build.Checkout, e *messages.Environment) error {
	original, err := os.ReadFile(filepath.Join(c.Dir, filepath.FromSlash(c.Module.File)))
	if err != nil {
		return err
	}
	script, text, err := parseScript(original, c.Module.File)
	if err != nil {
		return err
	}
	if err := checkMainPart(text, c.Module.File); err != nil {
		e.Notes = append(e.Notes, c.Module.File+": "+err.Error())
	}
	if text = findMainPart(script).skipping(text); bytes.Equal(text, original) {
		return nil
	}
	e.ModulePath = path.Join(path.Dir(c.Module.File), "."+path.Base(c.Module.File)+".functions")
	next, err := os.CreateTemp(l.TempDir, "script-")
	if err != nil {
		return err
	}
	_, err = next.Write(text)
	if err = errors.Join(err, next.Chmod(0o644), next.Close()); err == nil { // workers can run as other users
		err = os.Rename(next.Name(), filepath.Join(c.Dir, filepath.FromSlash(e.ModulePath)))
	}
	if err != nil {
		return errors.Join(err, os.Remove(next.Name()))
	}
	return nil
}
