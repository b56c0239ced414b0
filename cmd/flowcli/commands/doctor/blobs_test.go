package doctor

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestDoctorNamesS3OnlyIfItStoresBlobs(t *testing.T) {
	for holder, want := range map[string]bool{"s3:///bucket": true, "alpha": false} {
		u := &messages.BlobUsage{Blobs: 2, Holders: []*messages.BlobShare{{Name: holder, Blobs: 2}}}
		if got := problems(examineBlobs(u)); got != "" {
			t.Errorf("%s is healthy, but doctor reports %q", holder, got)
		}
		u.Unavailable = 2
		if got := problems(examineBlobs(u)); !strings.Contains(got, "2 of 2") || strings.Contains(got, "S3") != want {
			t.Errorf("%s is unavailable, and doctor reports %q", holder, got)
		}
	}
}

func TestDoctorReportsLostBlobsAndObjects(t *testing.T) {
	if got := problems(examineBlobData(nil)) + problems(examineBlobData(&messages.BlobUsage{Blobs: 3, Unchecked: 1})); got != "" {
		t.Errorf("nothing is lost, but doctor reports %q", got)
	}
	got := problems(examineBlobData(&messages.BlobUsage{Blobs: 3, Lost: 1, MissingObjects: 2}))
	if !strings.Contains(got, "1 of 3 are lost") || !strings.Contains(got, "S3 bucket has lost 2 objects") {
		t.Errorf("doctor reports %q", got)
	}
}
