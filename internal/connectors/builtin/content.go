package builtin

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"mime"
	"os"
	"path"
	"path/filepath"
	"strings"
	"unicode"

	"github.com/elasticcode/flow/messages"
)

// contentOf returns the bytes that a value stands for in the format text, json or base64.
func contentOf(value json.RawMessage, format string) ([]byte, error) {
	switch text, isString := plainText(value); {
	case format == "json":
		return value, nil
	case format != "text" && format != "base64":
		return nil, invalidf("the format must be text, json or base64, not %.40q", format)
	case !isString:
		return nil, invalidf("the content must be a string for the format %s; use the format json for other values", format)
	case format == "text":
		return []byte(text), nil
	default:
		content, err := base64.StdEncoding.DecodeString(text)
		if err != nil {
			return nil, invalidf("the content is not valid base64: %v", err)
		}
		return content, nil
	}
}

// attachment is a file in an email or in a multipart body.
type attachment struct {
	name, contentType string
	content           []byte
}

// contentReader reads the files in the arguments of one call, and limits their total size.
type contentReader struct {
	blobs string // the directory with the call's input blobs
	total int
}

// attachment reads an object that describes a file, or a blob's handle.
func (r *contentReader) attachment(value json.RawMessage) (attachment, error) {
	var file struct {
		Filename, Format string
		Content          json.RawMessage
		ContentType      string `json:"content_type"`
	}
	d := json.NewDecoder(bytes.NewReader(value))
	d.DisallowUnknownFields()
	if handleOf(value).URL != "" {
		file.Content = value
	} else if d.Decode(&file) != nil || file.Content == nil {
		return attachment{}, invalidf("a file must be an object with filename and content, and optionally format and content_type, but got %.60s", value)
	}
	stored, format := handleOf(file.Content), cmp.Or(file.Format, "text")
	name := cmp.Or(file.Filename, stored.Name)
	if name == "" || len(name) > messages.MaxBlobLabel || strings.ContainsFunc(name, unicode.IsControl) {
		return attachment{}, invalidf("a file needs a filename of one line and at most %d bytes, but got %.60q", messages.MaxBlobLabel, name)
	}
	guessed, _, _ := strings.Cut(mime.TypeByExtension(path.Ext(name)), ";")
	if format == "text" && stored.URL == "" {
		guessed = cmp.Or(guessed, "text/plain") + "; charset=utf-8"
	}
	kind, parameters, err := mime.ParseMediaType(cmp.Or(file.ContentType, stored.Type, guessed, "application/octet-stream"))
	if err != nil || !strings.Contains(kind, "/") {
		return attachment{}, invalidf("the content_type of the file %s must be a media type, such as text/csv", name)
	}
	content, err := r.read(file.Content, format)
	return attachment{name, mime.FormatMediaType(kind, parameters), content}, withPrefix("file "+name, err)
}

// read is like contentOf, but also accepts a blob's handle.
func (r *contentReader) read(value json.RawMessage, format string) (content []byte, err error) {
	switch stored := handleOf(value); {
	case stored.URL == "":
		content, err = contentOf(value, format)
	case stored.Size > maxContent:
		return nil, tooLargef("the blob is too large: %d bytes (limit %d)", stored.Size, maxContent)
	default:
		_, hash, _ := messages.ParseBlobURL(stored.URL)
		if content, err = os.ReadFile(filepath.Join(r.blobs, hex.EncodeToString(hash[:]))); err != nil {
			return nil, invalidf("cannot read the blob; pass it in a named argument")
		}
	}
	if r.total += len(content); r.total > maxContent {
		return nil, tooLargef("the files are too large (limit %d bytes in total)", maxContent)
	}
	return content, err
}

// handleOf returns the handle of a blob. For any other value, its URL is empty.
func handleOf(value json.RawMessage) (h messages.Handle) {
	if !bytes.HasPrefix(value, []byte("{")) || json.Unmarshal(value, &h) != nil || h.URL == "" {
		return messages.Handle{}
	}
	return h
}
