package builtin

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"slices"
	"strings"
)

const (
	textType = "text/plain; charset=utf-8"
	formType = "application/x-www-form-urlencoded"
)

// defaultContentType returns the Content-Type of a body if no header sets it, or "" if there is no body.
func defaultContentType(args httpArguments) (string, error) {
	kind, known := map[string]string{"auto": "application/json", "json": "application/json", "text": textType, "form": formType,
		"multipart": "multipart/form-data", "base64": cmp.Or(handleOf(args.Body).Type, "application/octet-stream")}[args.BodyFormat]
	switch {
	case !known:
		return "", invalidf("body_format must be auto, json, form, multipart, text or base64, not %.40q", args.BodyFormat)
	case string(args.Body) == "null":
		return "", nil
	case args.BodyFormat == "auto" && args.Body[0] == '"':
		return textType, nil
	}
	return kind, nil
}

// encodeBody returns the body of a request. For a multipart body, it adds the boundary to header.
func (h *service) encodeBody(args httpArguments, header http.Header) (string, error) {
	text, isString := plainText(args.Body)
	kind, _, _ := mime.ParseMediaType(header.Get("Content-Type"))
	switch format := args.BodyFormat; {
	case string(args.Body) == "null":
		return "", nil
	case format == "json":
		return string(args.Body), nil
	case format == "base64":
		content, err := (&contentReader{blobs: h.blobs}).read(args.Body, format)
		return string(content), withPrefix("body", err)
	case format == "multipart":
		return h.encodeMultipart(args.Body, header)
	case format == "text" || isString:
		return text, nil
	case format == "form" || kind == formType:
		return encodeForm(args.Body)
	case kind == "multipart/form-data":
		return "", invalidf("a body of the type multipart/form-data needs body_format multipart, or must be a string that is already encoded")
	}
	return text, nil
}

func (h *service) encodeMultipart(body json.RawMessage, header http.Header) (string, error) {
	kind, parameters, _ := mime.ParseMediaType(header.Get("Content-Type"))
	if !strings.HasPrefix(kind, "multipart/") {
		return "", invalidf("body_format multipart needs a multipart Content-Type, but the step or the connection sets another one")
	}
	parts, err := h.multipartParts(body)
	if err != nil {
		return "", err
	}
	// A retry sends the same bytes, because servers compare the requests that share an idempotency key.
	sum := sha256.Sum256(body)
	parameters["boundary"] = fmt.Sprintf("%x", sum[:20])
	header.Set("Content-Type", mime.FormatMediaType(kind, parameters))
	var out strings.Builder
	w := multipart.NewWriter(&out)
	if err := w.SetBoundary(parameters["boundary"]); err != nil {
		return "", err
	}
	for _, p := range parts {
		to, err := w.CreatePart(p.header)
		if err == nil {
			_, err = to.Write(p.content)
		}
		if err != nil {
			return "", err
		}
	}
	err = w.Close()
	return out.String(), err
}

type part struct {
	header  textproto.MIMEHeader
	content []byte
}

// multipartParts returns the fields of a body, and then its files. Some servers ignore the fields that
// follow a file.
func (h *service) multipartParts(body json.RawMessage) ([]part, error) {
	var all map[string]json.RawMessage
	if json.Unmarshal(body, &all) != nil || handleOf(body).URL != "" {
		return nil, invalidf("a multipart body must be an object of fields and files, but got %.40s", body)
	}
	var fields, files []part
	reader := &contentReader{blobs: h.blobs}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		disposition := "form-data; name=" + quoteFormName(name)
		for _, value := range fieldValues(all[name]) {
			if value[0] != '{' && value[0] != '[' {
				text, _ := plainText(value)
				fields = append(fields, part{textproto.MIMEHeader{"Content-Disposition": {disposition}}, []byte(text)})
				continue
			}
			file, err := reader.attachment(value)
			if err != nil {
				return nil, withPrefix(fmt.Sprintf("field %.100q", name), err)
			}
			files = append(files, part{textproto.MIMEHeader{
				"Content-Disposition": {disposition + "; filename=" + quoteFormName(file.name)}, "Content-Type": {file.contentType}}, file.content})
		}
	}
	return append(fields, files...), nil
}

// quoteFormName quotes the name of a field or a file.
func quoteFormName(name string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\r", "%0D", "\n", "%0A").Replace(name) + `"`
}
