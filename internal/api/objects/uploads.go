package objects

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/internal/api/backend"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/guard"
	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	opUpload    = "upload commit"
	uploadField = "processor.upload"

	// maxUploads limits the packs that a node receives concurrently, and thus their temporary files.
	maxUploads = 16
)

var errNoUploads = messages.Errorf(messages.Invalid, opUpload, "", "this node does not store code, so it accepts no uploads")

// PrepareUpload reports whether a commit must be uploaded, and which of its objects the network has.
func (o *Service) PrepareUpload(ctx context.Context, request *connect.Request[messages.PrepareUploadRequest]) (*connect.Response[messages.PrepareUploadResponse], error) {
	bounded, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	response, err := o.prepareUpload(bounded, request.Msg)
	return rpc.Respond(response, rpc.Annotate(ctx, err, opUpload, request.Msg.Commit))
}

func (o *Service) prepareUpload(ctx context.Context, m *messages.PrepareUploadRequest) (*messages.PrepareUploadResponse, error) {
	switch {
	case o.Uploads == nil:
		return nil, errNoUploads
	case len(m.Bases) > messages.MaxUploadBases:
		return nil, messages.Errorf(messages.Invalid, opUpload, "", "the request has too many bases: %d (limit %d)", len(m.Bases), messages.MaxUploadBases)
	}
	source := &messages.Processor{Gitrepo: m.Gitrepo, Branch: m.Branch, Gittag: m.Gittag, Apart: !o.guard.LendsKeys(ctx, m.Gitrepo)}
	if m.Pinned {
		source.Commit = m.Commit
	}
	if commit, err := o.Uploads.Resolve(ctx, source); err == nil && commit == m.Commit {
		return &messages.PrepareUploadResponse{Readable: true}, nil
	}
	u, err := o.admitUpload(ctx, m, guard.User(ctx)) // it repeats any refusal by a rule
	if err != nil {
		return nil, err
	}
	if stored, err := o.Uploads.Renew(ctx, u); stored || err != nil {
		return &messages.PrepareUploadResponse{Stored: true}, err
	}
	for _, u.Commit = range m.Bases {
		if stored, err := o.Uploads.Has(ctx, u); stored || err != nil {
			return &messages.PrepareUploadResponse{Base: u.Commit}, err
		}
	}
	return &messages.PrepareUploadResponse{}, nil
}

// admitUpload returns an error unless the repository rules allow an upload.
func (o *Service) admitUpload(ctx context.Context, m *messages.PrepareUploadRequest, user string) (backend.Upload, error) {
	if o.Uploads == nil {
		return backend.Upload{}, errNoUploads
	}
	u, err := o.uploadOf(ctx, m.Gitrepo, m.Commit, user)
	if err == nil {
		err = o.Uploads.Admit(ctx, u)
	}
	return u, err
}

// uploadOf describes a commit with the processors of its repository whose code the caller may view.
func (o *Service) uploadOf(ctx context.Context, repository, commit, user string) (backend.Upload, error) {
	u, shown := backend.Upload{Repository: repository, Commit: commit, User: user}, o.guard.Shown(ctx)
	err := o.reads.Latest(ctx, nil, func(view kv.View, _ uint64) error {
		u.Processors = slices.DeleteFunc(model.Processors(view), func(other *messages.Object) bool {
			return other.GetProcessor().Gitrepo != repository || shown(view, other).GetProcessor().Gitrepo == ""
		})
		return nil
	})
	return u, err
}

// RouteUploads serves messages.UploadPath, and passes other requests to next.
func (o *Service) RouteUploads(next http.Handler) http.Handler {
	running := make(chan struct{}, maxUploads)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != messages.UploadPath {
			next.ServeHTTP(w, r)
		} else if err := o.receiveUpload(w, r, running); err != nil {
			o.Blobs.WriteError(w, r, rpc.Annotate(r.Context(), err, opUpload, ""))
		}
	})
}

func (o *Service) receiveUpload(w http.ResponseWriter, r *http.Request, running chan struct{}) error {
	ctx, query := r.Context(), r.URL.Query()
	m := &messages.PrepareUploadRequest{Processor: query.Get("processor"), Gitrepo: query.Get("gitrepo"), Commit: query.Get("commit")}
	if err := o.guard.Allow(ctx, messages.UploadPath, m); err != nil {
		return err
	}
	user, err := rpc.Owner("", r.Header)
	if r.Method != http.MethodPost {
		return messages.Errorf(messages.Invalid, opUpload, "", "method %s is not allowed; use POST", r.Method)
	}
	if err := cmp.Or(err, o.Levels.Check(ctx, messagesconnect.ObjectsPrepareUploadProcedure, m)); err != nil {
		return err
	}
	u, err := o.admitUpload(ctx, m, user)
	if err != nil {
		return err
	}
	select {
	case running <- struct{}{}:
		defer func() { <-running }()
	default:
		return messages.Errorf(messages.Unavailable, opUpload, "", "node is overloaded: too many uploads (limit %d)", maxUploads).WithHint("retry later, or use another node")
	}
	body := blobs.NewBody(ctx, w, r.Body)
	defer body.Close()
	return o.Uploads.Store(ctx, u, query.Get("base"), packReader{body})
}

// packReader ends the idle timeout after the last byte, because replication can take longer.
type packReader struct{ body *blobs.Body }

func (r packReader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	switch {
	case err == io.EOF: //nolint:errorlint // a wrapped EOF means that the body is truncated
		_ = r.body.Close() // it fails only if the connection is closed
	case err != nil && !errors.As(err, new(*messages.Error)):
		err = messages.Errorf(messages.Invalid, opUpload, "", "the upload was interrupted: %v", err)
	}
	return n, err
}

// loadUpload lets the source read the uploaded commit that a processor names, if it names one and the caller
// may use it. own is the stored processor that the caller may restart, or nil.
func (o *Service) loadUpload(ctx context.Context, p *messages.Processor, own *messages.Object) error {
	switch {
	case p.Upload == "" || p.External:
		return nil
	case o.Uploads == nil:
		return errNoUploads
	}
	ctx, cancel := context.WithTimeout(ctx, lookPatience)
	defer cancel()
	u, err := o.uploadOf(ctx, p.Gitrepo, p.UploadedCommit(), guard.User(ctx))
	if err != nil {
		return err
	}
	if own != nil {
		u.Processors = append(u.Processors, own)
	}
	return o.Uploads.Load(ctx, u)
}

// settleUpload clears the upload of a processor that an update moves to another repository, branch or tag.
func settleUpload(before *messages.Processor, update *messages.Update) {
	p := update.Object.GetProcessor()
	if p.Upload != "" && !p.External && !p.SameSource(before) && !slices.Contains(update.Fields, uploadField) {
		p.Upload, update.Fields = "", append(update.Fields, uploadField)
	}
}
