//go:build !unix && !wasip1

package discovery

import "io/fs"

func ownerOf(fs.FileInfo) (uid int, known bool) { return 0, false }
