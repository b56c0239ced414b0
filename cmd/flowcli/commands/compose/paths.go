package compose

import (
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/yamldoc"
)

// resolveRepositories replaces relative repository paths, such as "gitrepo: .", with URLs, because nodes
// do not know the file's directory. It preserves line numbers, which the network's errors cite. A document
// that does not parse is returned unchanged for the network to reject.
func resolveRepositories(ctx context.Context, file, text string) (string, error) {
	top, _ := yamldoc.Read([]byte(text))
	if top == nil {
		return text, nil
	}
	lines := strings.Split(text, "\n")
	paths, addresses := relativeRepositories(top), map[string]string{}
	for _, path := range paths {
		if addresses[path.Value] != "" {
			continue
		}
		top, err := worktree.Git(ctx, filepath.Join(filepath.Dir(file), path.Value), "rev-parse", "--show-toplevel")
		if err != nil {
			return "", messages.Errorf(messages.Invalid, "read", file, "line %d: gitrepo %s (relative to this file) is not in a git repository", path.Line, path.Value).
				WithHint("in that directory, run: git init && git add . && git commit -m first")
		}
		addresses[path.Value] = strconv.Quote(worktree.FileURL(top))
	}
	for _, path := range slices.Backward(paths) { // a replacement shifts the rest of its line
		if path.Line <= len(lines) {
			lines[path.Line-1] = replaceScalar(lines[path.Line-1], path, addresses[path.Value])
		}
	}
	return strings.Join(lines, "\n"), nil
}

// relativeRepositories returns the relative gitrepo values of a document's processors, in source order. An
// alias follows its anchor.
func relativeRepositories(document *yaml.Node) (paths []*yaml.Node) {
	for _, processor := range mappingValue(document, "processors").Content {
		if repository := mappingValue(processor, "gitrepo"); repository.Kind == yaml.ScalarNode && worktree.IsRelativePath(repository.Value) {
			paths = append(paths, repository)
		}
	}
	return paths
}

// mappingValue returns the value for key, or an empty node.
func mappingValue(mapping *yaml.Node, key string) *yaml.Node {
	for i := 1; mapping.Kind == yaml.MappingNode && i < len(mapping.Content); i += 2 {
		if mapping.Content[i-1].Value == key {
			return mapping.Content[i]
		}
	}
	return &yaml.Node{}
}

// replaceScalar replaces a scalar in its line. The scalar's column counts characters from 1, and points at
// its anchor if it has one (yaml.v3, scannerc.go, skip; parserc.go, yaml_parser_parse_node).
func replaceScalar(line string, scalar *yaml.Node, with string) string {
	quote := map[yaml.Style]string{yaml.SingleQuotedStyle: `'`, yaml.DoubleQuotedStyle: `"`}[scalar.Style]
	characters := []rune(line)
	at := min(scalar.Column-1, len(characters))
	return string(characters[:at]) + strings.Replace(string(characters[at:]), quote+scalar.Value+quote, with, 1)
}
