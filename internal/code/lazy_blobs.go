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

// functionsWithBlobs returns the functions of a Python module that may have a Blob parameter, so
// that the node does not fetch those arguments. If it returns nil, all arguments are fetched.
func (s *Source) functionsWithBlobs(ctx context.Context, p *messages.Processor, c build.Checkout) []*messages.Function {
	if c.Module.Language != messages.Python || p.GetApp() != "" { // an app's manifest lists its functions
		return nil
	}
	const annotation = "Blob"
	text, err := os.ReadFile(filepath.Join(c.Dir, c.Module.File))
	overridden := slices.ContainsFunc(p.GetOverrides(), func(o *messages.Override) bool { return strings.Contains(o.GetCode(), annotation) })
	if err != nil || !overridden && !bytes.Contains(text, []byte(annotation)) {
		return nil // most modules need no parsing
	}
	code, err := s.parserOf(ctx, p, c.Module)
	if err != nil {
		return nil
	}
	functions, _ := code.Functions(ctx, p, c.Module, c.Commit, text) // the worker reports an invalid module
	return functions
}
