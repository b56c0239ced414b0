package repair

import (
	"os"
	"path/filepath"
)

// KeptCopies returns the folders with old data that only an operator deletes. They are left by
// `flow-node recover`, also if it is killed, and by the repair of a server of another network.
func KeptCopies(dir string) (paths []string) {
	if resolved, err := filepath.EvalSymlinks(dir); err == nil { // a recovery follows links too
		dir = resolved
	}
	for _, suffix := range []string{"/before", ".before", "/recovering", ".recovering", "/" + foreignDir} {
		if entries, err := os.ReadDir(dir + suffix); len(entries) > 0 || os.IsPermission(err) {
			paths = append(paths, dir+suffix)
		}
	}
	return paths
}
