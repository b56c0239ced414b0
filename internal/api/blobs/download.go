package blobs

import (
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"github.com/elasticcode/flow/messages"
)

// Binary is the media type of plain bytes.
const Binary = "application/octet-stream"

// Download responds with the data of a stored blob, or returns an error without responding. The
// blobs of the call own need no permission. own may be zero.
func (s *Service) Download(w http.ResponseWriter, r *http.Request, own messages.CallID, h messages.Handle) error {
	ctx := r.Context()
	if err := s.guard.Authenticate(ctx); err != nil {
		return err
	}
	ref, err := (&resolver{service: s, own: own}).resolve(ctx, h.URL)
	if err != nil {
		return err
	}
	if err := s.downloads.enter(ctx, opRead); err != nil {
		return err
	}
	defer s.downloads.leave()
	call, _, _ := messages.ParseBlobURL(h.URL)
	open := s.store.Open
	if r.Header.Get("Range") != "" {
		open = s.store.OpenRange
	}
	data, err := open(ctx, call.Partition(), ref)
	if err != nil {
		return err
	}
	defer data.Close()
	w.Header().Set("ETag", fmt.Sprintf(`"%x"`, ref.Hash))
	ServeData(w, r, h, data)
	return nil
}

// ServeData responds with data that has the type and name of a handle.
func ServeData(w http.ResponseWriter, r *http.Request, h messages.Handle, data io.ReadSeeker) {
	header := w.Header()
	protectOrigin(header)
	if _, _, err := mime.ParseMediaType(h.Type); err != nil {
		h.Type = Binary
	}
	header.Set("Content-Type", h.Type)
	header.Set("Cache-Control", "private, no-cache")
	header.Set("X-Accel-Buffering", "no")
	if h.Name != "" {
		header.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": h.Name}))
	}
	if strings.Contains(r.Header.Get("Range"), ",") { // each range could open a connection to another server
		r = r.Clone(r.Context())
		r.Header.Del("Range")
	}
	http.ServeContent(&idleWriter{w, idleDeadline{ctx: r.Context(), set: http.NewResponseController(w).SetWriteDeadline}}, r, "", time.Time{}, data)
}

// protectOrigin keeps a browser from running a blob's scripts with the web UI's origin.
func protectOrigin(h http.Header) {
	h.Set("Content-Security-Policy", "sandbox")
	h.Set("X-Content-Type-Options", "nosniff")
}
