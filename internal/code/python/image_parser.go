package python

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/messages"
)

// nobody is the user ID that parses untrusted code instead of the host's root.
const nobody = 65534

// ParserIn returns a Language that parses modules with an image's interpreter. It cannot prepare them. If
// the image has only a reference, it is looked for when a text must be parsed.
func (s *Installer) ParserIn(p *messages.Processor, image build.Image) Language {
	interpreter := interpreterInImage(p)
	return Language{Installer: s, Path: interpreter, Version: "in image " + image.Reference,
		inImage: func(ctx context.Context, program string, input []byte) (out []byte, err error) {
			found := image
			if found.Engine == nil {
				if found, err = s.FindImage(ctx, image.Reference); err != nil {
					return nil, err
				}
			}
			c := found.Container()
			if c.Apart = p.GetApart(); c.Apart && found.Engine.IsHostRoot() { // the interpreter is part of the user's image
				c = c.For(nobody)
			}
			return s.runScriptIn(ctx, *found.Engine, c, interpreter, program, input)
		}}
}

func interpreterInImage(p *messages.Processor) string { return cmp.Or(p.GetPython(), "python3") }

// scriptLoader runs the file "program" with the file "input" as its standard input.
const scriptLoader = `import os; os.dup2(os.open("input", os.O_RDONLY), 0); exec(compile(open("program", "rb").read(), "<string>", "exec"))`

// runScriptIn is like runScript, in a container that has no network and none of the node's files.
func (s *Installer) runScriptIn(ctx context.Context, engine build.Engine, c *messages.Container, interpreter, program string, input []byte) ([]byte, error) {
	name := "flow-script-" + rand.Text()
	dir := filepath.Join(s.Dir, name)
	defer os.RemoveAll(dir)
	err := errors.Join(os.Mkdir(dir, 0o700), os.Chmod(dir, 0o755)) // any user must be able to read it, whatever the umask
	for file, text := range map[string][]byte{"program": []byte(program), "input": input} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, file), text, 0o600), os.Chmod(filepath.Join(dir, file), 0o644))
	}
	if err != nil {
		return nil, err
	}
	spec := s.ContainerSpec(ctx, c, name)
	spec.Program, spec.Dir, spec.ReadOnly, spec.Offline = interpreter, dir, []string{dir}, true
	if s.Separate != nil {
		spec.Memory, spec.Processes = s.Separate.Bounds()
	}
	out, err := engine.Output(ctx, spec, "-I", "-S", "-c", scriptLoader)
	if err == nil {
		return out, nil
	}
	if outage := engine.Outage(ctx); outage != nil {
		return nil, outage
	}
	return nil, messages.Errorf(messages.Unavailable, "run "+interpreter+" in image", c.Image, "%v", err).
		WithHint("check that the image has this interpreter, or name another one with --python")
}
