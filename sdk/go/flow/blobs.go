package flow

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

const (
	maxInline      = 32 << 10  // bytes of a blob that stays in its value's JSON
	maxInlineTotal = 128 << 10 // bytes of all such blobs of one value
	bytesType      = "application/octet-stream"
	blobTag        = `"$flow.blob"`
)

var (
	errStoredBlob = errors.New("flow: the data is in a stored blob; decode it as a flow.File")
	storedURL     = regexp.MustCompile(`^/flow\.v1\.Blobs/[\w-]+/[\da-f]{64}$`)
	// pathKey signs the paths of local files, so that no received value can name one.
	pathKey = sync.OnceValue(rand.Text)
)

// handle is the JSON form of a blob. Its URL has the data, names a stored blob, or names a local file.
type handle struct {
	URL  string `json:"$flow.blob"`
	Type string `json:"type"`
	Size int64  `json:"size"`
	Name string `json:"name,omitempty"`
}

func (h *handle) setData(data []byte) {
	h.URL, h.Size = "data:"+h.Type+";base64,"+base64.StdEncoding.EncodeToString(data), int64(len(data))
}

func (h handle) data() ([]byte, bool) {
	text, ok := strings.CutPrefix(h.URL, "data:"+h.Type+";base64,")
	data, err := base64.StdEncoding.DecodeString(text)
	return data, ok && err == nil
}

func localURL(path string) string {
	mac := hmac.New(sha256.New, []byte(pathKey()))
	mac.Write([]byte(path))
	return fmt.Sprintf("local:%x:%x", mac.Sum(nil), path)
}

func (h handle) path() (string, bool) {
	path, err := hex.DecodeString(h.URL[strings.LastIndexByte(h.URL, ':')+1:])
	return string(path), err == nil && hmac.Equal([]byte(h.URL), []byte(localURL(string(path))))
}

// Bytes is binary data in memory. It arrives as bytes in Python, and as a Buffer in Node.js. Above
// 32 KiB, it is stored apart from its call, and a durable function can only pass it on as a [File].
// A plain []byte is base64 text instead.
type Bytes []byte

// MarshalJSON implements [json.Marshaler].
func (b Bytes) MarshalJSON() ([]byte, error) {
	if b == nil {
		return []byte("null"), nil
	}
	h := handle{Type: bytesType}
	h.setData(b)
	return json.Marshal(h)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (b *Bytes) UnmarshalJSON(text []byte) error {
	var f File
	if err := f.UnmarshalJSON(text); err != nil || f.handle.URL == "" {
		return err
	}
	data, inline := f.handle.data()
	if !inline {
		return errStoredBlob
	}
	*b = data
	return nil
}

// A File is binary data that is read as a stream. Passing on a received File copies no data. The zero
// File is encoded as null.
type File struct{ handle handle }

// LocalFile returns a File for a path on this machine. The file is read when its value is sent, which
// for a result is after the function's deferred calls have run.
func LocalFile(path string) (File, error) {
	info, err := os.Stat(path)
	if err != nil {
		return File{}, err
	}
	if !info.Mode().IsRegular() {
		return File{}, fmt.Errorf("flow: %s is not a regular file", path)
	}
	path, err = filepath.Abs(path)
	return File{handle{localURL(path), mediaType(path), info.Size(), info.Name()}}, err
}

// NewFile returns a File with a copy of data. The extension of its name determines its media type.
func NewFile(name string, data []byte) File {
	h := handle{Type: mediaType(name)}
	if _, h.Name = filepath.Split(name); h.Name == "." || h.Name == ".." {
		h.Name = ""
	}
	h.setData(data)
	return File{h}
}

func mediaType(name string) string {
	known, _, _ := strings.Cut(mime.TypeByExtension(filepath.Ext(name)), ";")
	return cmp.Or(known, bytesType)
}

// Name returns the file's base name, which may be empty.
func (f File) Name() string { return f.handle.Name }

// MediaType returns the file's media type, such as "image/png".
func (f File) MediaType() string { return f.handle.Type }

// Size returns the file's length in bytes.
func (f File) Size() int64 { return f.handle.Size }

// Open returns the file's data in a task, step or method, whose context ctx must derive from. Other
// code uses [Client.Open]. The caller must close the reader.
func (f File) Open(ctx context.Context) (io.ReadCloser, error) {
	if a := attemptOf(ctx); a != nil {
		return f.open(func(h handle) (io.ReadCloser, error) { return a.openWith(ctx, h) })
	}
	return f.open(func(handle) (io.ReadCloser, error) {
		return nil, errors.New("flow: the context belongs to no call; read the file with Client.Open")
	})
}

func (f File) open(stored func(handle) (io.ReadCloser, error)) (io.ReadCloser, error) {
	if storedURL.MatchString(f.handle.URL) {
		return stored(f.handle)
	}
	if data, ok := f.handle.data(); ok {
		return io.NopCloser(bytes.NewReader(data)), nil
	}
	if path, ok := f.handle.path(); ok {
		return os.Open(path)
	}
	return nil, fmt.Errorf("flow: the File has no data: %w", os.ErrNotExist)
}

// MarshalJSON implements [json.Marshaler].
func (f File) MarshalJSON() ([]byte, error) {
	if f == (File{}) {
		return []byte("null"), nil
	}
	return json.Marshal(f.handle)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (f *File) UnmarshalJSON(text []byte) error {
	var h handle
	if string(text) != "null" && (json.Unmarshal(text, &h) != nil || h.URL == "" || h.Size < 0 || strings.ContainsAny(h.Name, "/\x00") || h.Name == "..") {
		return fmt.Errorf("expected binary data or a file, got %.40s", text)
	}
	f.handle = h
	return nil
}

// A blobStore moves the data of stored blobs for a client or for an attempt, and logs their
// warnings about values.
type blobStore interface {
	store(data *io.SectionReader) (url string, err error)
	open(h handle) (io.ReadCloser, error)
	warn(what, problem string)
	// isStrict reports whether a value that would be lost or misread is refused. Otherwise it gets a warning.
	isStrict() bool
}

// noBlobs is the blobStore of durable functions, which cannot do I/O.
type noBlobs struct {
	running *attempt // gets the warnings, and may be nil
	strict  bool     // a replay has no attempt, but must refuse the same values
}

func (d *Durable) blobs() noBlobs { return noBlobs{d.live.Load(), d.strict} }

func (noBlobs) store(*io.SectionReader) (string, error) {
	return "", rejectf(ErrBadResult, "a durable function cannot send a local file or more than %d bytes of binary data; return a flow.File from a step", maxInline)
}

func (noBlobs) open(h handle) (io.ReadCloser, error) {
	return nil, rejectf(ErrBadValue, "a durable function cannot read a stored blob of %d bytes as flow.Bytes; declare it as flow.File, and read it in a step", h.Size)
}

// storeBlobs replaces the local files and the large data in a value with stored blobs.
func storeBlobs(blobs blobStore, text []byte, large largeData) ([]byte, error) {
	inline := 0
	return rewriteHandles(text, func(h *handle) (err error) {
		if data, ok := large.dataOf(*h); ok && len(data) <= min(maxInline, maxInlineTotal-inline) {
			inline += len(data)
		} else if ok {
			h.Size = int64(len(data))
			h.URL, err = blobs.store(io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))))
		} else if path, ok := h.path(); ok {
			err = h.storeFile(blobs, path)
		}
		return err
	})
}

func (h *handle) storeFile(blobs blobStore, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return rejectf(ErrBadResult, "cannot send a file: %v", err)
	}
	defer file.Close()
	if h.Size, err = file.Seek(0, io.SeekEnd); err == nil {
		h.URL, err = blobs.store(io.NewSectionReader(file, 0, h.Size))
	}
	return err
}

// loadBlobs replaces a value's stored blobs with their data.
func loadBlobs(blobs blobStore, text []byte, alsoNamed bool) ([]byte, error) {
	return rewriteHandles(text, func(h *handle) error {
		if !storedURL.MatchString(h.URL) || h.Name != "" && !alsoNamed {
			return nil
		}
		data, err := readBlob(blobs, *h)
		h.setData(data)
		return err
	})
}

// rewriteHandles lets change modify each handle in valid JSON. Everything else keeps its text.
func rewriteHandles(text []byte, change func(*handle) error) ([]byte, error) {
	if !bytes.Contains(text, []byte(blobTag)) {
		return text, nil
	}
	var out []byte
	copied, start := 0, -1 // start is that of an object without nested objects
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			for i++; text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case '{':
			start = i
		case '}':
			if h, ok := parseHandle(text, start, i+1); ok {
				before := h
				if err := change(&h); err != nil {
					return nil, err
				}
				if h != before {
					out, copied = append(append(out, text[copied:start]...), mustMarshal(h)...), i+1
				}
			}
			start = -1
		}
	}
	return append(out, text[copied:]...), nil
}

func parseHandle(text []byte, start, end int) (h handle, ok bool) {
	if start < 0 || !bytes.Contains(text[start:end], []byte(blobTag)) {
		return h, false
	}
	d := newDecoder(text[start:end])
	d.DisallowUnknownFields()
	err := d.Decode(&h)
	return h, err == nil
}

// emptyBlobs reads every blob as empty, for code that only checks a value's type.
type emptyBlobs struct{ noBlobs }

func (emptyBlobs) open(handle) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader("")), nil
}

// inlineBlobs is the blobStore of stored maps and notifications.
type inlineBlobs struct{ noBlobs }

func (inlineBlobs) store(*io.SectionReader) (string, error) {
	return "", rejectf(ErrBadResult, "a map's value or a notification cannot contain a local file or more than %d bytes of binary data", maxInline)
}
