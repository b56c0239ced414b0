package flagvalue

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/elasticcode/flow/messages/textfile"
)

// Requirements is the contents of a local requirements.txt or, if that file does not exist, a path in
// the repository.
type Requirements struct{ File }

func (v *Requirements) Set(name string) error {
	saved, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) && !filepath.IsAbs(name) && strings.HasSuffix(name, ".txt") {
		v.name, v.Text = name, filepath.ToSlash(filepath.Clean(name))
		return nil
	}
	text := textfile.Decode(saved)
	switch {
	case err != nil:
		return err
	case len(text) > maxTextFile:
		return fmt.Errorf("requirements file is too large: %d bytes (limit %d)", len(text), maxTextFile)
	case !utf8.ValidString(text):
		return fmt.Errorf("requirements file is not valid UTF-8")
	}
	v.name, v.Text = name, text
	return nil
}
