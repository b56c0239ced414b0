package endpoints

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"mime"
	"net/http"
	"strings"

	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/messages"
)

// serveBlob responds with the data of a result that is one blob, and reports whether it has responded.
func (s *Service) serveBlob(w http.ResponseWriter, r *http.Request, call, result string) bool {
	var h messages.Handle
	if text := messages.SharedBytes(result); tagOf(text) != "blob" || json.Unmarshal(text, &h) != nil {
		return false
	}
	w.Header().Add("Vary", "Accept")
	if wantsEvents(r) || acceptsOnly(r, "application/json") {
		return false
	}
	if strings.HasPrefix(h.URL, messages.BlobPath) {
		id, _ := messages.ParseCallID(call) // the API has returned it
		if err := s.blobs.Download(w, r, id, h); err != nil {
			s.refuseBlob(w, r, err)
		}
		return true
	}
	scheme, encoded, inline := strings.Cut(h.URL, ";base64,")
	data, err := base64.StdEncoding.DecodeString(encoded)
	if !inline || !strings.HasPrefix(scheme, "data:") || err != nil {
		return false
	}
	blobs.ServeData(w, r, h, bytes.NewReader(data))
	return true
}

func acceptsOnly(r *http.Request, mediaType string) bool {
	for accepted := range strings.SplitSeq(strings.Join(r.Header.Values("Accept"), ","), ",") {
		if kind, _, _ := mime.ParseMediaType(accepted); kind != mediaType {
			return false
		}
	}
	return true
}

// refuseBlob responds with the error of an upload or download.
func (s *Service) refuseBlob(w http.ResponseWriter, r *http.Request, err error) {
	response := &recorded{header: http.Header{}}
	s.blobs.WriteError(response, r, err)
	response.pass(w)
}
