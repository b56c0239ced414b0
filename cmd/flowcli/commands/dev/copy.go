package dev

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/internal/code/nodejs"
	"github.com/elasticcode/flow/internal/code/python"
	"github.com/elasticcode/flow/internal/code/saves"
	"github.com/elasticcode/flow/messages"
)

// A copy has only the project's folder. Its installer would look for any other local dependency in a
// registry, where that name can belong to anyone.

// firstOutside returns the first absolute path that is not in the directory, or "".
func (d *development) firstOutside(paths []string) string {
	at := slices.IndexFunc(paths, func(path string) bool { return filepath.IsAbs(path) && !contains(d.dir, path) })
	if at < 0 {
		return ""
	}
	return paths[at]
}

// missingSibling returns a local dependency that the project declares and a copy would lack, or "".
// builds is true if the processor may have a build command. A copy of a Go app includes its siblings.
func (d *development) missingSibling(found module.Module, builds bool) string {
	switch c, below := d.inRepository(found); {
	case found.File == "": // the node reports that there is no such module
	case found.Language == messages.NodeJS:
		return nodejs.MissingSibling(c, below, builds)
	case found.Language == messages.Python:
		return python.MissingSibling(c, below)
	}
	return ""
}

// checkCopy returns an error if a copy would lack a sibling of its project.
func (d *development) checkCopy(found module.Module, p plan) error {
	sibling := d.missingSibling(found, false)
	if sibling == "" {
		return nil
	}
	remedy := "install your packages, for example with npm install or uv sync"
	switch {
	case d.uploads:
		remedy = "use a node that can read your files"
	case d.copies:
		remedy = "omit --copy"
	case found.Table == nil:
		remedy = "add a table for elasticcode to the project, and " + remedy
	case p.environment.Problem != "":
		remedy = "fix " + p.environment.Location + " (" + p.environment.Problem + ")"
	}
	return saves.RefuseCopy(sibling).WithHint("to run in place, %s; to copy both, run flowcli dev in a folder that contains them, and select the code with --app or --module", remedy)
}

// noteScripts says that a save runs without the scripts that would generate its code in a copy.
func (d *development) noteScripts(p plan) {
	switch scripts := strings.Join(p.scripts, " and "); {
	case scripts == "":
	case p.save.Sibling != "": // checkCopy would refuse --copy
		d.c.Notef("warning: %s did not run, so generated code can be out of date. Regenerate it yourself, or use --copy in the root of the workspace.", scripts)
	default:
		d.c.Notef("warning: %s did not run, so generated code can be out of date. Regenerate it yourself, or start again with:\n  %s", scripts, d.command("--copy"))
	}
}
