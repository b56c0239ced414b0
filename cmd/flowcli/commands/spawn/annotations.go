package spawn

import (
	"slices"

	"github.com/elasticcode/flow/internal/code/pydef"
	"github.com/elasticcode/flow/messages"
)

// hintAtEdition prints one hint if a module without a table has annotations that edition 1 ignores.
// A worker reports that of an app.
func (s *spawning) hintAtEdition(found *messages.InspectResponse) {
	for _, f := range found.Functions {
		converts := slices.ContainsFunc(f.Settings, func(s *messages.Setting) bool { return s.Name == "convert" && s.Value != "false" })
		if ignored, _ := pydef.Converted(f); len(ignored) > 0 && !converts && found.Project == nil {
			s.c.Notef("hint: argument %s of %s arrives as plain JSON, because edition 1 ignores its annotation; to use edition 2, add the table [tool.elasticcode] to pyproject.toml", ignored[0], f.Name)
			return
		}
	}
}
