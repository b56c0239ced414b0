package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/view"
	"github.com/elasticcode/flow/messages"
)

// examineBlobs reports blobs that cannot be read or have too few copies.
func examineBlobs(u *messages.BlobUsage) []Finding {
	const fix = "restart the servers that are down, or add servers; flowcli network blobs shows where blobs are stored"
	inS3 := slices.ContainsFunc(u.GetHolders(), func(h *messages.BlobShare) bool { return strings.HasPrefix(h.Name, "s3://") })
	switch {
	case u.GetUnavailable() > 0 && inS3:
		return []Finding{{"blobs", Fail, fmt.Sprintf("%d of %d are in an S3 store that cannot be read, or have no copy on a running server", u.Unavailable, u.Blobs),
			"check the S3 store and its secret, and restart any servers that are down; the log event blob_store_unreadable has the store's error"}}
	case u.GetUnavailable() > 0:
		return []Finding{{"blobs", Fail, fmt.Sprintf("%d of %d have no copy on a running server", u.Unavailable, u.Blobs), fix}}
	case u.GetDegraded() > 0:
		return []Finding{{"blobs", Warn, fmt.Sprintf("%d of %d have too few copies", u.Degraded, u.Blobs), fix}}
	}
	return nil
}

// examineBlobData reports what the check of the blobs' data found.
func examineBlobData(u *messages.BlobUsage) (findings []Finding) {
	if u.GetLost() > 0 {
		findings = append(findings, Finding{"blobs", Fail, fmt.Sprintf("%d of %d are lost, and are left out of backups", u.Lost, u.Blobs),
			"upload the same data again with flowcli blob put FILE; the log event blob_lost has the hashes"})
	}
	if u.GetMissingObjects() > 0 {
		findings = append(findings, Finding{"blobs", Warn, "the S3 bucket has lost " + view.Counted(u.MissingObjects, "object"),
			"check that no lifecycle rule or other program deletes objects; Flow uploads them again if a server has a copy"})
	}
	if u.GetUnchecked() > 0 && u.Unavailable == 0 {
		findings = append(findings, Finding{"blobs", OK, fmt.Sprintf("%d of %d were not checked, because of a timeout or an error", u.Unchecked, u.Blobs), ""})
	}
	return findings
}
