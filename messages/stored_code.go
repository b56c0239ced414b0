package messages

import "strings"

// Limits of stored code.
const (
	MaxPackedFiles   = 256 << 20 // bytes of the files of a commit that is stored
	MaxPackedEntries = 200_000   // files and folders of such a commit
	MaxPackageRecord = 1 << 20   // bytes of the package versions of one build
	MaxBuildProblems = 256       // problems that one node reports
	MaxUploadBases   = 16        // bases in a PrepareUploadRequest
)

// UploadPath is the HTTP path that receives the git pack of an uploaded commit.
const UploadPath = "/flow.v1.Commits"

// An uploaded commit is stored before its processor exists, from Level080 on.
const (
	Uploads              = "uploads" // replaces the processor's ID in StoreCode
	UploadsGroup GroupID = 1         // the partition that stores them
)

// UploadedCommit returns the stored commit that a processor names, or "" if it reads its repository.
func (p *Processor) UploadedCommit() string {
	pinned := strings.ToLower(p.GetCommit())
	if p.GetUpload() == "" || strings.HasPrefix(p.Upload, pinned) {
		return p.GetUpload()
	}
	return pinned
}

// SameSource reports whether two processors follow the same branch or tag of the same repository.
func (p *Processor) SameSource(other *Processor) bool {
	return p.GetGitrepo() == other.GetGitrepo() && p.GetBranch() == other.GetBranch() && p.GetGittag() == other.GetGittag()
}
