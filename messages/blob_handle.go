package messages

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strings"
)

const (
	// BlobPath is the HTTP path for uploads. A blob is downloaded from BlobPath + "CALL/HASH".
	BlobPath = "/flow.v1.Blobs/"
	// NewBlobURL starts the URL of a blob that a worker has just sent to its node.
	NewBlobURL = "new:"

	handleKey = "$flow.blob"
)

// Handle is the JSON object with which clients and workers refer to a blob.
type Handle struct {
	URL  string `json:"$flow.blob"`
	Type string `json:"type"`
	Size uint64 `json:"size"`
	Name string `json:"name,omitempty"`
}

// Handle returns the handle with which the readers of a call can download the blob.
func (b Blob) Handle(call CallID) Handle {
	return Handle{URL: BlobPath + call.String() + "/" + hex.EncodeToString(b.Hash[:]), Type: b.Type, Size: b.Size, Name: b.Name}
}

// ParseBlobURL returns the call and the hash in a handle's URL.
func ParseBlobURL(url string) (call CallID, hash [hashBytes]byte, ok bool) {
	rest, ok := strings.CutPrefix(url, BlobPath)
	id, digits, _ := strings.Cut(rest, "/")
	call, err := ParseCallID(id)
	if !ok || err != nil || len(digits) != 2*hashBytes {
		return call, hash, false
	}
	_, err = hex.Decode(hash[:], []byte(digits))
	return call, hash, err == nil
}

// ExportBlobs replaces the stored handles in a value with Handles of the given call. If there are
// none, it returns the value itself.
func ExportBlobs(value []byte, call CallID) []byte {
	if !HasBlobs(value) {
		return value
	}
	var out []byte
	for {
		mark := bytes.IndexByte(value, handleMark)
		if mark < 0 {
			return append(out, value...)
		}
		start, end := max(mark-1, 0), mark+bytes.IndexByte(value[mark:], '"')+1
		if b, ok := ReadBlob(value[start:end]); ok {
			text, _ := json.Marshal(b.Handle(call)) // a Handle always has a JSON form
			out, value = append(append(out, value[:start]...), text...), value[end:]
		} else { // the text was truncated, or an earlier release stored invalid UTF-8
			out, value = append(append(out, value[:mark]...), "\uFFFD"...), value[mark+1:]
		}
	}
}

// ImportBlobs replaces the Handles in JSON from a client or worker with stored handles. resolve must
// check the sender's permission and return the blob's true size. Inline blobs are left unchanged,
// and a text that already contains a stored handle is rejected.
func ImportBlobs(text []byte, resolve func(Handle) (Reference, error)) ([]byte, error) {
	const op = "read value"
	if bytes.IndexByte(text, handleMark) >= 0 {
		return nil, Errorf(Invalid, op, "", "the value is not valid UTF-8")
	}
	if !HasHandles(text) {
		return text, nil
	}
	var out []byte
	copied, count := 0, 0
	for start, end := range flatObjects(text) {
		h, ok := readHandle(text[start:end])
		if !ok {
			continue
		}
		if count++; count > MaxHandles {
			return nil, Errorf(Exhausted, op, "", "the value contains too many files or other binary objects (limit %d)", MaxHandles)
		}
		if err := h.CheckLabels(); err != nil {
			return nil, err
		}
		r, err := resolve(h)
		if err != nil {
			return nil, err
		}
		out = append(append(out, text[copied:start]...), Blob{r.Hash, r.Size, h.Type, h.Name}.Stored()...)
		copied = end
	}
	if count > 0 && !IsJSON(text) { // a handle could become a key
		return nil, Errorf(Invalid, op, "", "the data is not JSON")
	}
	if out = append(out, text[copied:]...); hasUncheckedHandle(out) {
		return nil, Errorf(Invalid, op, "", "the value contains a malformed blob handle (a JSON reference to an uploaded file)").
			WithHint("send the JSON exactly as Flow returned it, with only the keys %s, type, size and name", handleKey)
	}
	return out, nil
}

// CheckLabels returns an error if the type is too long, or if the name is not a plain file name.
func (h Handle) CheckLabels() error {
	switch {
	case len(h.Type) > MaxBlobLabel || len(h.Name) > MaxBlobLabel:
		return Errorf(Invalid, "read value", "", "the type or name of a blob is too long (limit %d bytes)", MaxBlobLabel)
	case h.Name == "." || h.Name == ".." || strings.ContainsAny(h.Name, "/\x00"):
		return Errorf(Invalid, "read value", "", "the name of a blob must be a file name without a directory, not %q", h.Name)
	}
	return nil
}

func readHandle(object []byte) (h Handle, ok bool) {
	if !bytes.Contains(object, []byte(handleKey+`"`)) || bytes.HasPrefix(object, []byte(`{"`+handleKey+`":"data:`)) {
		return h, false
	}
	decoder := json.NewDecoder(bytes.NewReader(object))
	decoder.DisallowUnknownFields()
	ok = decoder.Decode(&h) == nil
	return h, ok && (strings.HasPrefix(h.URL, BlobPath) || strings.HasPrefix(h.URL, NewBlobURL))
}

// flatObjects yields the start and end of each object in a JSON text that contains no other object.
func flatObjects(text []byte) func(yield func(start, end int) bool) {
	return func(yield func(start, end int) bool) {
		start, quoted := -1, false
		for i := 0; i < len(text); i++ {
			switch c := text[i]; {
			case c == '"':
				quoted = !quoted
			case c == '\\':
				i++
			case quoted:
			case c == '{':
				start = i
			case c == '}' && start >= 0:
				if !yield(start, i+1) {
					return
				}
				start = -1
			}
		}
	}
}
