package value

import (
	"encoding/binary"

	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
)

// Keys:
//
//	B/j/ token  the total size of the values whose Uploader is this join token
const uploaders = "B/j/"

// UploadedBy returns the bytes that a join token's nodes have uploaded, and that no call uses yet.
func UploadedBy(view kv.View, token string) uint64 {
	data, ok := view.Get([]byte(uploaders + token))
	if !ok {
		return 0
	}
	r := codec.Reader{What: "uploads of a join token", Rest: data}
	return r.Uint()
}

// Uploaders returns UploadedBy for each join token that has such bytes.
func Uploaders(view kv.View) map[string]uint64 {
	all := map[string]uint64{}
	for k := range view.Scan([]byte(uploaders), kv.PrefixEnd([]byte(uploaders))) {
		token := string(k[len(uploaders):])
		all[token] = UploadedBy(view, token)
	}
	return all
}

// Charge counts a new value toward the uploads of a join token. The caller saves the value.
func (v *Value) Charge(tx kv.Tx, token string) {
	v.Uploader = token
	setUploaded(tx, token, UploadedBy(tx, token)+v.Size)
}

// Discharge undoes Charge, if the value was charged. The caller saves or deletes the value.
func (v *Value) Discharge(tx kv.Tx) {
	if v.Uploader != "" {
		setUploaded(tx, v.Uploader, UploadedBy(tx, v.Uploader)-v.Size)
		v.Uploader = ""
	}
}

func setUploaded(tx kv.Tx, token string, bytes uint64) {
	if key := []byte(uploaders + token); bytes == 0 {
		tx.Delete(key)
	} else {
		tx.Set(key, binary.AppendUvarint(nil, bytes))
	}
}
