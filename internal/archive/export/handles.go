package export

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// In an export, a blob's handle has the path of its file instead of a URL.

const handleURL = `"$flow.blob":"`

var (
	anonymousURL = []byte("{" + handleURL + messages.BlobPath + messages.CallID{}.String() + "/")
	fileURL      = []byte("{" + handleURL + BlobsDir + "/")

	// asNew makes messages.ImportBlobs recognize the handles of files in compact JSON.
	asNew = strings.NewReplacer(
		"{"+handleURL+BlobsDir+"/", "{"+handleURL+messages.NewBlobURL, ","+handleURL+BlobsDir+"/", ","+handleURL+messages.NewBlobURL,
		"{"+handleURL+BlobsDir+`\/`, "{"+handleURL+messages.NewBlobURL, ","+handleURL+BlobsDir+`\/`, ","+handleURL+messages.NewBlobURL)
)

// toFiles replaces stored handles with those of files.
func toFiles(value []byte) []byte {
	if !messages.HasBlobs(value) {
		return value
	}
	return bytes.ReplaceAll(messages.ExportBlobs(value, messages.CallID{}), anonymousURL, fileURL)
}

// fromFiles replaces the handles of files in compact JSON with stored handles.
func fromFiles(text []byte) ([]byte, error) {
	if !messages.HasHandles(text) {
		return text, nil
	}
	stored, err := messages.ImportBlobs([]byte(asNew.Replace(string(text))), func(h messages.Handle) (messages.Reference, error) {
		r := messages.Reference{Size: h.Size, Blob: true}
		digits, ok := strings.CutPrefix(h.URL, messages.NewBlobURL)
		hash, err := hex.DecodeString(digits)
		if !ok || err != nil || len(hash) != len(r.Hash) {
			return r, fmt.Errorf("a blob's handle must name a file as %s/HASH, where HASH is its BLAKE3 hash in hexadecimal", BlobsDir)
		}
		copy(r.Hash[:], hash)
		return r, nil
	})
	if refusal, ok := errors.AsType[*messages.Error](err); ok {
		err = errors.New(refusal.Reason)
	}
	return stored, err
}

// fromURLs replaces the handles that a client would get with stored handles.
func fromURLs(text []byte) ([]byte, error) {
	return messages.ImportBlobs(text, func(h messages.Handle) (messages.Reference, error) {
		_, hash, _ := messages.ParseBlobURL(h.URL)
		return messages.Reference{Hash: hash, Size: h.Size, Blob: true}, nil
	})
}
