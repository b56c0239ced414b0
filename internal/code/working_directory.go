package code

import (
	"net/url"
	"os"
	"path/filepath"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/gitrepo"
	"github.com/elasticcode/flow/messages"
)

// WorkingDirectoryFile is the file in which `flowcli dev` stores the path of the directory that it
// watches. It is in the folder of dev's private repository, and belongs to no commit.
const WorkingDirectoryFile = "working-directory"

// workingDirectory returns the directory whose saves a processor runs, or "". It returns "" too for
// isolated code and for another user's directory, because the code could then change files that are not its own.
func (s *Source) workingDirectory(p *messages.Processor) string {
	store, err := url.Parse(p.GetGitrepo())
	if err != nil || !gitrepo.IsDevelopment(p.GetGitrepo()) || s.noDebugging || p.GetApart() || p.GetUseContainer() {
		return ""
	}
	file := filepath.Join(store.Path, WorkingDirectoryFile)
	dir, err := os.ReadFile(file)
	if err != nil || !build.IsOwn(file) {
		return ""
	}
	return string(dir)
}
