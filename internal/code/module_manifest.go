package code

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// moduleManifest returns the parser's list of a module's functions, as the JSON of a manifest.
func (s *Source) moduleManifest(ctx context.Context, p *messages.Processor, c checkout) (string, error) {
	code, err := s.languageOf(ctx, reader(p), c.module)
	if err != nil {
		return "", err
	}
	var text []byte
	if c.module.programs == nil {
		if text, err = os.ReadFile(filepath.Join(c.dir, filepath.FromSlash(c.module.file))); err != nil {
			return "", messages.Errorf(messages.Unavailable, "read module", c.module.name, "%v", err)
		}
	}
	functions, err := code.functions(ctx, p, c.module, c.commit, text)
	if err != nil {
		return "", err
	}
	committed := proto.CloneOf(p)
	committed.Overrides = nil
	originals, err := code.functions(ctx, committed, c.module, c.commit, text)
	if err != nil {
		return "", err
	}
	for i, f := range originals { // a hotfix does not change its function's socket
		functions[i].Settings = f.Settings
	}
	manifest, err := protojson.Marshal(&messages.Manifest{Functions: slices.DeleteFunc(functions, (*messages.Function).IsPlaceholder)})
	return string(manifest), err
}
