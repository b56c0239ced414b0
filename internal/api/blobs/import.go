package blobs

import (
	"context"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Importer converts the handles in one request to stored handles. Every JSON text from a client
// must pass through an Importer or Forbid.
type Importer struct {
	ctx      context.Context
	resolver resolver
	err      error
}

// Importer returns an importer with the permissions of a request's sender.
func (s *Service) Importer(ctx context.Context) *Importer {
	return &Importer{ctx: ctx, resolver: resolver{service: s}}
}

// Err returns the first error.
func (im *Importer) Err() error { return im.err }

// Text converts a text in place, unless the pointer is nil.
func (im *Importer) Text(text *string) *Importer {
	if im.err == nil && text != nil && needsImport(*text) {
		*text, im.err = convert(*text, func(h messages.Handle) (messages.Reference, error) { return im.resolver.resolve(im.ctx, h.URL) })
	}
	return im
}

// List converts texts in place.
func (im *Importer) List(texts []string) *Importer {
	for i := range texts {
		im.Text(&texts[i])
	}
	return im
}

// Map converts the values of a map in place.
func (im *Importer) Map(texts map[string]string) *Importer {
	for name, text := range texts {
		im.Text(&text)
		texts[name] = text
	}
	return im
}

// ImportArguments converts the arguments or the workflow input of a request in place.
func (s *Service) ImportArguments(ctx context.Context, m *messages.RunRequest) error {
	if !InArguments(m) {
		return nil
	}
	return s.Importer(ctx).Text(m.Data).List(m.Positional).Map(m.Named).Err()
}

// InArguments reports whether a request needs ImportArguments.
func InArguments(m *messages.RunRequest) bool {
	for _, text := range m.Named {
		if needsImport(text) {
			return true
		}
	}
	return needsImport(m.GetData()) || slices.ContainsFunc(m.Positional, needsImport)
}

// Forbid returns an error if a text names a stored blob. what describes the text.
func Forbid(op, subject, what, text string) error {
	_, err := convert(text, func(messages.Handle) (messages.Reference, error) {
		return messages.Reference{}, messages.Errorf(messages.Invalid, op, subject, "%s cannot contain an uploaded file or large binary value", what).
			WithHint("pass files and large binary values as arguments of a call")
	})
	return err
}

func needsImport(text string) bool {
	return strings.IndexByte(text, 0xFF) >= 0 || messages.HasHandles(messages.SharedBytes(text))
}

func convert(text string, resolve func(messages.Handle) (messages.Reference, error)) (string, error) {
	stored, err := messages.ImportBlobs(messages.SharedBytes(text), resolve)
	return messages.SharedText(stored), err
}
