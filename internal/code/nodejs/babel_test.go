package nodejs

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This test does not need npm, because the build records the hashes of its inputs and outputs.
func TestEmbeddedBabelParserIsCurrent(t *testing.T) {
	read := func(name string) []byte {
		content, err := os.ReadFile(filepath.Join("babel", name))
		if err != nil {
			t.Fatal(err)
		}
		return content
	}
	recorded := string(read("SHA256SUMS"))
	for _, name := range []string{"package.json", "package-lock.json", "parser.js", "LICENSE"} {
		if !strings.Contains(recorded, fmt.Sprintf("%x  %s\n", sha256.Sum256(read(name)), name)) {
			t.Errorf("%s changed after the parser was generated: run `npm run build` in internal/code/nodejs/babel, and commit the result", name)
		}
	}
}
