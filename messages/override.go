package messages

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strings"
)

// Bounds of texts that are put in the place of functions.
const (
	MaxCode      = 64 << 10 // bytes of one
	MaxOverrides = 16       // of one processor
)

// pinned is how many hexadecimal digits of a hash tell overrides apart.
const pinned = 12

// PinnedCommit is the name of a commit with functions put in the place of its
// own: COMMIT+HASH. What runs is known by it wherever a commit is known: workers,
// leases, calls, an update that rolls over.
func PinnedCommit(commit string, overrides []*Override) string {
	return PinnedCommitIn("", commit, overrides)
}

// PinnedCommitIn is PinnedCommit for code that runs in an image, if one is given: COMMIT+HASH@IMAGE.
func PinnedCommitIn(image, commit string, overrides []*Override) string {
	if len(overrides) == 0 && image == "" {
		return commit
	}
	h := sha256.New()
	for _, o := range overrides {
		for _, text := range []string{o.GetFunction(), o.GetCode()} {
			h.Write(binary.AppendUvarint(nil, uint64(len(text))))
			h.Write([]byte(text))
		}
	}
	if image == "" {
		return commit + "+" + hex.EncodeToString(h.Sum(nil))[:pinned]
	}
	h.Write([]byte(image))
	return commit + "+" + hex.EncodeToString(h.Sum(nil))[:pinned] + "@" + image
}

// PinnedImage is the image, by its digest, in which a pinned commit runs; empty: in none.
func PinnedImage(name string) string {
	_, image, _ := strings.Cut(name, "@")
	return image
}

// WorkflowDoc is what a saved workflow says of itself as a function.
const WorkflowDoc = "A saved workflow."

// WorkflowsCommit is the commit of a processor without code: it follows from its workflows.
func WorkflowsCommit(saved []*Override) string {
	sum := sha256.New()
	for _, w := range saved {
		sum.Write([]byte(w.GetFunction() + "\n" + w.GetCode() + "\n"))
	}
	return hex.EncodeToString(sum.Sum(nil))[:40]
}

// RepositoryCommit is the commit in the repository that a pinned commit is of.
func RepositoryCommit(name string) string {
	commit, _, _ := strings.Cut(name, "+")
	return commit
}
