// Package storedrepo converts the commits of a stored repository (cluster:NAME) to git objects.
// The model stores each commit with all of its files. The API, the mirrors of nodes and flowcli
// derive the same objects from it, and so the same hash.
package storedrepo

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Branch is the only branch of a stored repository.
const Branch = "main"

// Object is a git object. The formats are described in the chapter "Git Objects" of Pro Git.
type Object struct {
	Type    string // blob, tree or commit
	Content []byte
}

// Encode returns the object with its header, as git hashes and stores it.
func (o Object) Encode() []byte {
	return append(fmt.Appendf(nil, "%s %d\x00", o.Type, len(o.Content)), o.Content...)
}

func (o Object) sum() []byte {
	sum := sha1.Sum(o.Encode())
	return sum[:]
}

// Hash returns the object's name in git.
func (o Object) Hash() string { return hex.EncodeToString(o.sum()) }

// Objects returns the blobs of a commit, then its tree, and then the commit object. The encoding
// must never change, because processors and calls refer to commits by hash.
func Objects(c *messages.StoredCommit) []Object {
	var all []Object
	tree := Object{Type: "tree"}
	for _, f := range c.Files {
		blob := Object{"blob", []byte(f.Text)}
		all, tree.Content = append(all, blob), fmt.Appendf(tree.Content, "100644 %s\x00%s", f.Name, blob.sum())
	}
	text := fmt.Appendf(nil, "tree %s\n", tree.Hash())
	if c.Parent != "" {
		text = fmt.Appendf(text, "parent %s\n", c.Parent)
	}
	signature := fmt.Sprintf("%s <%s> %d +0000", withoutDelimiters.Replace(c.Author), withoutDelimiters.Replace(c.Email), time.UnixMicro(c.Time).Unix())
	text = fmt.Appendf(text, "author %s\ncommitter %s\n\n%s\n", signature, signature, c.Message)
	return append(all, tree, Object{"commit", text})
}

var withoutDelimiters = strings.NewReplacer("<", "", ">", "", "\n", "", "\x00", "")

// Hash returns the git hash of a commit. It ignores the commit's Hash field.
func Hash(c *messages.StoredCommit) string {
	all := Objects(c)
	return all[len(all)-1].Hash()
}

// A name cannot start with a dot, which excludes the files that configure git, such as .gitmodules.
var fileName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}$`)

// SortFiles validates the files of a new commit, and sorts them in the order of a git tree.
func SortFiles(op, subject string, files []*messages.SourceFile) error {
	if len(files) == 0 || len(files) > messages.MaxCommitFiles {
		return messages.Errorf(messages.Invalid, op, subject, "a commit must have 1 to %d files, got %d", messages.MaxCommitFiles, len(files))
	}
	seen := map[string]bool{}
	for _, f := range files {
		if !fileName.MatchString(f.GetName()) {
			return messages.Errorf(messages.Invalid, op, subject, "invalid file name %.100q", f.GetName()).
				WithHint("use letters, digits, underscores, dashes and dots; a name cannot start with a dot or contain a directory")
		}
		folded := strings.ToLower(f.Name) // an export must also work where file names ignore case
		if seen[folded] {
			return messages.Errorf(messages.Invalid, op, subject, "two files are named %s", f.Name)
		}
		seen[folded] = true
	}
	slices.SortFunc(files, func(a, b *messages.SourceFile) int { return strings.Compare(a.Name, b.Name) })
	return nil
}
