package flow

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/base64"

	"github.com/elasticcode/flow/sdk/go/internal/schema"
)

// maxReserved limits the memory that is allocated for a blob before its data arrives.
const maxReserved = 256 << 20

// largeData has the data of a value's large Bytes and Files, because base64 in JSON costs ten times as much
// as storing it. Each key is a short random text that the value's JSON has instead of that data.
type largeData map[string][]byte

func isLarge(pointer any) bool {
	if b, ok := pointer.(*Bytes); ok {
		return len(*b) > maxInline
	}
	return len(pointer.(*File).handle.URL) > 2*base64.StdEncoding.EncodedLen(maxInline) // only data is that long
}

// marshal returns JSON that needs storeBlobs.
func (l *largeData) marshal(v any) (raw, error) {
	return schema.MarshalBinary(v, isLarge, func(pointer any) ([]byte, error) {
		if !isLarge(pointer) {
			return schema.MarshalPlain(pointer)
		}
		h, data, ok := handle{Type: bytesType}, []byte(nil), true
		if b, isBytes := pointer.(*Bytes); isBytes {
			data = *b
		} else {
			h = pointer.(*File).handle
			data, ok = h.data()
		}
		if ok {
			key := rand.Text()
			if h.setData([]byte(key)); *l == nil {
				*l = largeData{}
			}
			(*l)[key] = data
		}
		return schema.MarshalPlain(h)
	})
}

// dataOf is [handle.data] for the result of marshal.
func (l largeData) dataOf(h handle) ([]byte, bool) {
	data, ok := h.data()
	if large, isKey := l[string(data)]; isKey {
		return large, true
	}
	return data, ok
}

// unmarshalStored is like unmarshal, but reads stored blobs directly into Bytes.
func unmarshalStored(blobs blobStore, text []byte, v any) (err, readErr error) {
	err = schema.UnmarshalBinary(text, v, func(text []byte, pointer any) error {
		var f File
		b, isBytes := pointer.(*Bytes)
		if !isBytes || f.UnmarshalJSON(text) != nil || !storedURL.MatchString(f.handle.URL) {
			return unmarshal(text, pointer)
		}
		data, err := readBlob(blobs, f.handle)
		*b, readErr = data, cmp.Or(readErr, err)
		return err
	})
	return err, readErr
}

func readBlob(blobs blobStore, h handle) ([]byte, error) {
	r, err := blobs.open(h)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	data := bytes.NewBuffer(make([]byte, 0, min(max(h.Size, 0), maxReserved)+bytes.MinRead))
	_, err = data.ReadFrom(r)
	return data.Bytes(), err
}
