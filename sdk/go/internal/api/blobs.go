package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"time"
)

// BlobPath starts the URL of every stored blob.
const BlobPath = "/flow.v1.Blobs/"

// transferTimeout allows for a node that copies a whole blob before it responds.
func transferTimeout(size int64) time.Duration { return time.Minute + time.Duration(size)*slowestByte }

type upload struct {
	URL string `json:"$flow.blob"`
}

func (u *upload) Valid() bool { return u.URL != "" }

// Upload stores a blob for a call of a socket, whose name may be empty. It returns the blob's URL.
func (t *Transport) Upload(ctx context.Context, socket string, data *io.SectionReader) (string, error) {
	var stored upload
	err := t.retry(ctx, func(e endpoint) error {
		response, err := e.send(ctx, http.MethodPost, BlobPath+"?socket="+url.QueryEscape(socket), http.Header{"Content-Type": {"application/octet-stream"}},
			io.NewSectionReader(data, 0, data.Size()), transferTimeout(data.Size()))
		if err != nil {
			return err
		}
		defer response.Body.Close()
		return decode(response.Body, &stored)
	})
	return stored.URL, err
}

// Discard tries once to delete an upload, which otherwise expires. Calls keep their blobs.
func (t *Transport) Discard(ctx context.Context, blobURL string) {
	if response, err := t.endpoints[t.preferred.Load()].send(ctx, http.MethodDelete, path.Dir(blobURL), http.Header{}, nil, responseTimeout); err == nil {
		response.Body.Close()
	}
}

// Download returns a reader of a stored blob. After a lost connection, it resumes on the next node.
func (t *Transport) Download(ctx context.Context, blobURL string, size int64) io.ReadCloser {
	return &download{ctx: ctx, transport: t, url: blobURL, size: size}
}

type download struct {
	ctx          context.Context
	transport    *Transport
	url          string
	size, offset int64
	body         io.ReadCloser // nil between connections
}

func (d *download) Read(p []byte) (n int, err error) {
	if d.offset >= d.size {
		return 0, io.EOF
	}
	err = d.transport.retry(d.ctx, func(e endpoint) (err error) {
		if d.body == nil {
			response, err := e.send(d.ctx, http.MethodGet, d.url, http.Header{"Range": {fmt.Sprintf("bytes=%d-%d", d.offset, d.size-1)}}, nil, transferTimeout(d.size))
			if err != nil {
				return err
			}
			if response.ContentLength != d.size-d.offset {
				response.Body.Close()
				return fmt.Errorf("expected %d bytes, but the response has %d", d.size-d.offset, response.ContentLength)
			}
			d.body = response.Body
		}
		if n, err = d.body.Read(p); n > 0 || err == nil {
			return nil
		}
		if d.offset == d.size-1 { // a node withholds the last byte of a damaged blob
			return Errorf(errInternal, "the downloaded data does not match the blob's hash; try again to read another copy")
		}
		d.Close()
		return err
	})
	d.offset += int64(n)
	return n, err
}

func (d *download) Close() error {
	if d.body != nil {
		d.body.Close()
		d.body = nil
	}
	return nil
}
