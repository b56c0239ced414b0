package code

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// kindOf converts the kind that a source reader reports. An absent kind is plain.
func kindOf(word string) messages.FunctionKind {
	return messages.FunctionKind(messages.FunctionKind_value["FUNCTION_"+strings.ToUpper(word)])
}

// needsFixedHashes reports whether a Python module may have a durable function. Its workers must
// iterate over sets in the same order, or a replay would make other requests than the first run.
// If it has a manifest, only that can rule that out.
func (s *Source) needsFixedHashes(ctx context.Context, p *messages.Processor, c checkout) bool {
	if c.module.language != messages.Python {
		return false
	}
	if p.HasManifest() {
		return c.module.table != nil || p.ManageSockets
	}
	const decorator = "durable"
	text, err := os.ReadFile(filepath.Join(c.dir, c.module.file))
	if err != nil {
		return false // its worker cannot start either
	}
	overridden := slices.ContainsFunc(p.GetOverrides(), func(o *messages.Override) bool { return strings.Contains(o.GetCode(), decorator) })
	if !overridden && !bytes.Contains(text, []byte(decorator)) {
		return false // most modules need no parsing
	}
	code, err := s.languageOf(ctx, reader(p), c.module)
	if err != nil {
		return true
	}
	functions, err := code.functions(ctx, p, c.module, c.commit, text)
	return err != nil || slices.ContainsFunc(functions, func(f *messages.Function) bool { return f.Kind.Durable() })
}
