package project

import (
	"cmp"
	"encoding/json"

	"github.com/BurntSushi/toml"

	"github.com/elasticcode/flow/messages/textfile"
)

// PackageName returns the name of the package in Pyproject or PackageJSON. It returns "" if the file is
// missing or malformed, or has no name.
func PackageName(read Reader, file string) string {
	type named struct{ Name string }
	var document struct {
		Name    string
		Project named
		Tool    struct{ Poetry named }
	}
	text, err := read(file)
	switch {
	case err != nil:
	case file == PackageJSON:
		_ = json.Unmarshal([]byte(textfile.Decode(text)), &document) // other keys may have any type
		return document.Name
	case toml.Unmarshal([]byte(textfile.Decode(text)), &document) == nil:
		return cmp.Or(document.Project.Name, document.Tool.Poetry.Name)
	}
	return ""
}
