package code

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/messages"
)

// needsFixedHashes reports whether a Python module may have a durable function. Its workers must
// iterate over sets in the same order, or a replay would make other requests than the first run.
// If it has a manifest, only that can rule that out.
func (s *Source) needsFixedHashes(ctx context.Context, p *messages.Processor, c build.Checkout) bool {
	if c.Module.Language != messages.Python {
		return false
	}
	if p.HasManifest() {
		return c.Module.Table != nil || p.ManageSockets
	}
	const decorator = "durable"
	text, err := os.ReadFile(filepath.Join(c.Dir, c.Module.File))
	if err != nil {
		return false // its worker cannot start either
	}
	overridden := slices.ContainsFunc(p.GetOverrides(), func(o *messages.Override) bool { return strings.Contains(o.GetCode(), decorator) })
	if !overridden && !bytes.Contains(text, []byte(decorator)) {
		return false // most modules need no parsing
	}
	code, err := s.parserOf(ctx, p, c.Module)
	if err != nil {
		return true
	}
	functions, err := code.Functions(ctx, p, c.Module, c.Commit, text)
	return err != nil || slices.ContainsFunc(functions, func(f *messages.Function) bool { return f.Kind.Durable() })
}
