package code

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/messages"
)

// moduleManifest returns the parser's list of a module's functions, as the JSON of a manifest.
func (s *Source) moduleManifest(ctx context.Context, p *messages.Processor, c build.Checkout) (string, error) {
	code, err := s.parserOf(ctx, p, c.Module)
	if err != nil {
		return "", err
	}
	var text []byte
	if c.Module.Programs == nil {
		if text, err = os.ReadFile(filepath.Join(c.Dir, filepath.FromSlash(c.Module.File))); err != nil {
			return "", messages.Errorf(messages.Unavailable, "read module", c.Module.Name, "%v", err)
		}
	}
	functions, err := code.Functions(ctx, p, c.Module, c.Commit, text)
	if err != nil {
		return "", err
	}
	committed := proto.CloneOf(p)
	committed.Overrides = nil
	originals, err := code.Functions(ctx, committed, c.Module, c.Commit, text)
	if err != nil {
		return "", err
	}
	for i, f := range originals { // a hotfix does not change its function's socket
		functions[i].Settings = f.Settings
	}
	manifest, err := protojson.Marshal(&messages.Manifest{Functions: slices.DeleteFunc(functions, (*messages.Function).IsPlaceholder)})
	return string(manifest), err
}
