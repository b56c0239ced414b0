package archive

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestHeaderIsAcceptedUpToItsLimits(t *testing.T) {
	line := func(groups, size int) string {
		return fmt.Sprintf("%-*s\n", size-1, fmt.Sprintf(`%s{"network":"n","groups":%d}`, Magic, groups))
	}
	for name, c := range map[string]struct {
		file string
		want error
	}{
		"most groups":             {line(maxGroups, 100), nil},
		"too many groups":         {line(maxGroups+1, 100), ErrDamaged},
		"longest line":            {line(1, maxHeader), nil},
		"line is too long":        {line(1, maxHeader+1), ErrDamaged},
		"field of the wrong type": {Magic + `{"network":"n","groups":1,"began":"today"}` + "\n", ErrDamaged},
	} {
		if _, err := ReadHeader(strings.NewReader(c.file)); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
	if err := (Header{Level: messages.FeatureLevel}).CheckLevel(); err != nil {
		t.Errorf("the current feature level: %v", err)
	}
}

func TestBlobIsAcceptedUpToItsLimit(t *testing.T) {
	accepted := errors.New("the blob reached the caller")
	for size, want := range map[uint64]error{messages.MaxBlob: accepted, messages.MaxBlob + 1: ErrDamaged} {
		r := readerOf(t, written(t, header, func(w *Writer) error {
			return w.record(blobKind, 0, messages.PackBlobs([]messages.Reference{{Size: size, Blob: true}}))
		}))
		r.OnBlob = func(messages.Reference, io.Reader) error { return accepted }
		if _, err := r.Next(); !errors.Is(err, want) {
			t.Errorf("%d bytes: got %v, want %v", size, err, want)
		}
	}
}
