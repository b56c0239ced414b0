package workflow

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/cli"
)

func withStdin(text string) *cli.CLI { return cli.New(cli.System{In: strings.NewReader(text)}) }

func TestLinesAcceptAllLineEndings(t *testing.T) {
	const text = "a\rb\r\nc\n\rd"
	if got, err := linesOf(t.Context(), withStdin(text), "-"); got != `["a","b","c","d"]` {
		t.Errorf("%s, %v", got, err)
	}
}

func TestLinesRejectBinaryInput(t *testing.T) {
	for text, says := range map[string]string{strings.Repeat("\xf6", 10_000): "iconv", "\x1f\x8b\x08\x00": "decompress"} {
		if _, err := linesOf(t.Context(), withStdin(text), "-"); err == nil || len(err.Error()) > 400 || !strings.Contains(err.Error(), says) {
			t.Errorf("%.500v", err)
		}
	}
}
