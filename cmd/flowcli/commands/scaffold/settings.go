package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/elasticcode/flow/internal/code/project"
	"github.com/elasticcode/flow/messages"
)

// addSettings adds Flow's table to an existing project. The rest of the file keeps every byte.
func (l language) addSettings(dir string) (outcome, error) {
	if l.name == golang {
		return outcome{next: l.afterSettings}, nil
	}
	file := l.manifests[0]
	path := filepath.Join(dir, file)
	before, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return outcome{}, err
	}
	if table, err := tableIn(file, before); table != nil || err != nil {
		return outcome{next: "The project already has " + project.Name(file) + ". Run it:\n  flowcli dev"}, err
	}
	after := []byte(withTable(file, string(before)))
	if table, _ := tableIn(file, after); table == nil {
		return outcome{}, fmt.Errorf("cannot add %s, so nothing was changed; check the file's syntax", project.Name(file))
	}
	write := writeNew
	if exists(path) {
		write = replace
	}
	return outcome{[]string{path}, "Added " + project.Name(file) + ", with edition " + edition + ".\n" + l.afterSettings}, write(path, after)
}

func tableIn(file string, text []byte) (*messages.Project, error) {
	return project.At(func(name string) ([]byte, error) {
		if name != file {
			return nil, fs.ErrNotExist
		}
		return text, nil
	}, ".")
}

var firstIndent = regexp.MustCompile(`\{(\s*)"`)

// withTable inserts the table at the end of a file's text, in the style of that text.
func withTable(file, text string) string {
	if file == project.Pyproject {
		table := "[tool.elasticcode]\nedition = " + edition + "\n"
		if text != "" {
			table = "\n" + table
		}
		if strings.Contains(text, "\r\n") {
			table = strings.ReplaceAll(table, "\n", "\r\n")
		}
		return text + table
	}
	member := `"elasticcode": { "edition": ` + edition + ` }`
	if text == "" {
		return "{\n  " + member + "\n}\n"
	}
	if indent := firstIndent.FindStringSubmatch(text); indent != nil {
		member = "," + indent[1] + member
	}
	end := len(strings.TrimRight(text[:max(0, strings.LastIndex(text, "}"))], " \t\r\n"))
	return text[:end] + member + text[end:]
}

// replace changes a file's content atomically, and keeps its mode and any link to it.
func replace(path string, content []byte) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	next, err := os.CreateTemp(filepath.Dir(path), ".flow-init-")
	if err != nil {
		return err
	}
	defer os.Remove(next.Name())
	_, err = next.Write(content)
	if err := errors.Join(err, next.Chmod(info.Mode()), next.Sync(), next.Close()); err != nil {
		return err
	}
	return os.Rename(next.Name(), path)
}
