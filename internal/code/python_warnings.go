package code

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"

	runner "github.com/elasticcode/flow/internal/worker/python"
	"github.com/elasticcode/flow/messages"
)

// ignoredTasks returns the parser's warnings about a single module. A worker reports these mistakes
// itself if it writes a manifest, and refuses them in edition 3. It also reports an unreadable module.
func (l python) ignoredTasks(ctx context.Context, p *messages.Processor, c checkout) []string {
	if p.GetApp() != "" || p.GetManageSockets() || c.module.table.GetEdition() >= 3 {
		return nil
	}
	file, err := os.OpenInRoot(c.dir, filepath.FromSlash(c.module.file))
	if err != nil {
		return nil
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxModule))
	if err != nil || !bytes.Contains(text, []byte("elasticcode")) {
		return nil
	}
	out, err := l.source.parse(l.interpreter, text, nil, func() ([]byte, error) { return l.script(ctx, runner.Parser, text) })
	var found struct{ Warnings []string }
	if err != nil || json.Unmarshal(out, &found) != nil {
		return nil
	}
	return found.Warnings
}
