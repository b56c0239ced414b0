package client

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"net/url"

	"github.com/elasticcode/flow/messages"
)

// UploadCommit sends the git pack that Objects/PrepareUpload has asked for, with the base from its response.
// It calls write again if it must try another node. It returns once the commit is replicated.
func (c *Client) UploadCommit(ctx context.Context, m *messages.PrepareUploadRequest, base string, write func(pack io.Writer) error) error {
	query := url.Values{"processor": {m.GetProcessor()}, "gitrepo": {m.GetGitrepo()}, "commit": {m.GetCommit()}, "base": {base}}
	var unwritable error // another node would not help
	_, err := do(ctx, c, func(ctx context.Context, to *lane) (struct{}, error) {
		body, pipe := io.Pipe()
		sink, written := &failureWriter{to: pipe}, make(chan error, 1)
		go func() {
			err := write(sink)
			pipe.CloseWithError(err)
			written <- err
		}()
		response, err := blobRequest(ctx, to, http.MethodPost, messages.UploadPath+"?"+query.Encode(), http.Header{"Content-Type": {"application/x-git-packed-objects"}}, body)
		if body.Close(); err == nil {
			response.Body.Close()
		}
		if failure := <-written; failure != nil && !sink.failed {
			unwritable = failure
			return struct{}{}, nil
		}
		return struct{}{}, err
	})
	return cmp.Or(err, unwritable)
}

// failureWriter records whether a write has failed. The request then reports the cause.
type failureWriter struct {
	to     io.Writer
	failed bool
}

func (w *failureWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p)
	w.failed = w.failed || err != nil
	return n, err
}
