package endpoints

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/api/admission"
	"github.com/elasticcode/flow/internal/api/blobs"
	"github.com/elasticcode/flow/internal/api/spread"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

const (
	formType = "application/x-www-form-urlencoded"
	// sniffSize is how much of a body is searched for the name of the file parameter.
	sniffSize = 4096
)

// uploader stores the files of one request.
type uploader struct {
	service   *Service
	request   *http.Request
	socket    string
	upload    *blobs.Upload // nil before the first file
	committed bool
}

// add stores a file for a parameter of the given types, and returns its handle.
func (u *uploader) add(t types, from io.Reader, mediaType, name string) (_ json.RawMessage, err error) {
	if u.upload == nil {
		if err := u.service.guard.Allow(u.request.Context(), messagesconnect.TasksRunProcedure, &messages.RunRequest{Socket: u.socket}); err != nil {
			return nil, err
		}
		if u.upload, err = u.service.blobs.Begin(u.request, u.socket); err != nil {
			return nil, err
		}
	}
	if t.has("bytes", "bytes[]") && !t.has("file", "file[]") {
		mediaType, name = blobs.Binary, "" // a handle with a name would arrive as a File
	}
	h, err := u.upload.Add(from, mediaType, name)
	if err != nil {
		return nil, err
	}
	return json.Marshal(h)
}

func (u *uploader) commit() error {
	if u.upload == nil {
		return nil
	}
	defer u.upload.Release()
	err := u.upload.Commit(u.request.Context())
	u.committed = err == nil
	return err
}

// close deletes the upload. A call that was accepted keeps its blobs.
func (u *uploader) close() {
	if u.committed {
		_ = u.upload.Delete(context.WithoutCancel(u.request.Context())) // otherwise it expires
	} else if u.upload != nil {
		u.upload.Release()
	}
}

// fileParameter returns the function's only parameter for binary data, or nil.
func (f function) fileParameter() (found *messages.Object) {
	for _, p := range f.parameters {
		if typesOf(p).has("file", "bytes", "blob") && f.parameter(p.Name) != nil {
			if found != nil {
				return nil
			}
			found = p
		}
	}
	return found
}

// streamed reads a body that can contain files, without holding them in memory. For any other body,
// it returns no arguments, and a reader for the whole body.
func (f function) streamed(w http.ResponseWriter, r *http.Request) (*messages.Arguments, io.Reader, error) {
	contentType := r.Header.Get("Content-Type")
	kind, parameters, _ := mime.ParseMediaType(contentType) // "" on error
	if kind == "application/json" || r.ContentLength == 0 && kind == "multipart/form-data" {
		return nil, r.Body, nil
	}
	p := f.fileParameter()
	if p == nil && kind != "multipart/form-data" {
		return nil, r.Body, nil
	}
	body := blobs.NewBody(r.Context(), w, admission.Unmetered(r.Body))
	defer body.Close()
	if kind == "multipart/form-data" {
		arguments, err := f.multipart(body, parameters["boundary"])
		return arguments, nil, err
	}
	buffered := bufio.NewReaderSize(body, sniffSize)
	start, err := buffered.Peek(sniffSize)
	if err != nil && err != io.EOF { //nolint:errorlint // Peek returns the error of Read
		return nil, nil, err
	}
	if !isRaw(p, kind, start) {
		return nil, io.MultiReader(bytes.NewReader(start), r.Body), nil
	}
	if kind == formType {
		contentType = "" // it is only curl's default
	}
	_, disposition, _ := mime.ParseMediaType(r.Header.Get("Content-Disposition"))
	handle, err := f.files.add(typesOf(p), buffered, contentType, cmp.Or(disposition["filename"], p.Name))
	return &messages.Arguments{Named: []*messages.NamedValue{{Name: p.Name, Value: handle}}}, nil, err
}

// isRaw reports whether a body is the content of a parameter. curl and fetch use their default
// content types for files, forms and JSON alike, so with those the start of the body decides.
func isRaw(p *messages.Object, kind string, start []byte) bool {
	if kind != "" && kind != formType && kind != "text/plain" && !strings.HasSuffix(kind, "+json") {
		return true
	}
	text := bytes.TrimSpace(start)
	form, _ := url.ParseQuery(string(text)) // it returns the fields that are valid
	named := kind == formType && form.Has(p.Name) || bytes.HasPrefix(text, []byte("{")) && bytes.Contains(text, quoted(p.Name))
	return len(start) > 0 && !named && !messages.HasHandles(text) && !target.Optional(p.GetArgument()) && !typesOf(p).has("string")
}

// formFile is an uploaded part of a form.
type formFile struct {
	path   string
	handle json.RawMessage
}

// multipart converts a form to named arguments. Only its text fields count toward the size limit.
func (f function) multipart(body io.Reader, boundary string) (*messages.Arguments, error) {
	fields, files := map[string][]string{}, map[string][]formFile{}
	parts, left := 0, int64(messages.MaxValue)
	err := blobs.EachPart(body, boundary, func(part *multipart.Part) error {
		name := part.FormName()
		_, disposition, _ := mime.ParseMediaType(part.Header.Get("Content-Disposition"))
		switch parts++; {
		case parts > spread.MaxArguments || len(name)+len(disposition["filename"]) > sniffSize:
			return fmt.Errorf("the uploaded form exceeds a limit: it can have at most %d fields and files, and a field's name plus its file name can be at most %d bytes", spread.MaxArguments, sniffSize)
		case name == "":
			return nil
		case part.FileName() != "":
			handle, err := f.files.add(typesOf(f.parameter(name)), part, part.Header.Get("Content-Type"), part.FileName())
			files[name] = append(files[name], formFile{disposition["filename"], handle})
			return err
		}
		text, err := io.ReadAll(admission.Metered(f.files.request, http.MaxBytesReader(nil, part, left)))
		fields[name], left = append(fields[name], string(text)), left-int64(len(text))
		return err
	})
	if err != nil {
		return nil, err
	}
	arguments, err := f.fields(fields)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if slices.ContainsFunc(fields[name], func(text string) bool { return text != "" }) {
			return nil, fmt.Errorf("form field %.60q has both text and a file; send only one of them", name)
		}
		value, err := filesValue(typesOf(f.parameter(name)), files[name])
		if err != nil {
			return nil, err
		}
		arguments.Named = append(arguments.Named, &messages.NamedValue{Name: name, Value: value})
	}
	return arguments, nil
}

// filesValue returns the files of one field as a handle, a list or a directory.
func filesValue(t types, files []formFile) ([]byte, error) {
	if len(files) == 1 && (t.has("file", "bytes", "blob") || !t.has("directory", "array", "file[]", "bytes[]", "blob[]")) {
		return files[0].handle, nil
	}
	var list []json.RawMessage
	byPath := map[string]json.RawMessage{}
	for _, file := range files {
		if t.has("directory") && (!fs.ValidPath(file.path) || strings.ContainsAny(file.path, "\\\x00") || byPath[file.path] != nil) {
			return nil, fmt.Errorf("invalid file name %.100q: each uploaded file needs a unique relative path, such as data/a.csv", file.path)
		}
		list, byPath[file.path] = append(list, file.handle), file.handle
	}
	if t.has("directory") {
		return json.Marshal(object{"$flow.dir": byPath})
	}
	return json.Marshal(list)
}
