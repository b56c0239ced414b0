//go:build e2e

package chaos

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/raftstore/residue"
)

// Release 70460e4d wrote these logs and tables without knowing of erasure.
func TestDataOfAReleaseIsErasedFromItsFiles(t *testing.T) {
	const (
		call    = "01a2c9f5-2b60-7001-a244-19f6a6d30000"
		message = "01a2c9f5-757a-7002-8b06-0a7102d10000" // its child is in another partition
		kept    = "TEXT:everybody"
	)
	markers := []string{kept, "9223372036854775809", "Do this String: order 7", "weekly"}
	for _, archive := range []string{"stopped.tar.gz", "killed.tar.gz"} {
		t.Run(archive, func(t *testing.T) {
			l := releasedNode(t, filepath.Join(releases, "70460e4d", archive))
			node := l.w.Nodes[0]
			if found, err := residue.Scan(node.Data, markers...); err != nil || len(found) != len(markers) {
				t.Fatalf("before the erasure: %v, %v", found, err)
			}
			l.cli("upgrade", "finish", "--yes")
			l.cli("erase", call, message, "--actor", "third.Board/weekly", "--reason", "test", "--yes")
			ctx, cancel := context.WithTimeout(t.Context(), soon)
			defer cancel()
			l.must(Poll(ctx, "the purge", func() bool {
				return strings.HasSuffix(strings.ToLower(decoded(t, []byte(l.cli("-o", "jsonl", "ls", "erasures")))["state"].(string)), "purged")
			}))
			found, err := residue.Scan(node.Data, markers...)
			if files := found["weekly"]; len(files) == 1 && strings.HasSuffix(files[0], "elasticcode/_testing/_cron.py") {
				delete(found, "weekly") // the Python package's source has the schedule @weekly
			}
			if err != nil || len(found) != 1 || found[kept] == nil {
				t.Errorf("after the purge: %v, %v", found, err)
			}
			node.Kill()
			l.must(node.Start())
			awaitReady(t, l.w, 0)
			l.wantActorState()
		})
	}
}
