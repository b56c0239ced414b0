package builtin

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/elasticcode/flow/internal/connectors/builtin/catalog"
)

// maxFiles limits the files that list and watch select.
const maxFiles = 10_000

// store holds files: a directory or a bucket. Its paths are clean and relative, and its root is ".".
type store interface {
	// walk visits the files in a folder, and those in its subfolders if deep is set.
	walk(ctx context.Context, folder string, deep bool, visit func(file) error) error
	read(ctx context.Context, name string) ([]byte, error)
	write(ctx context.Context, name string, content []byte) error
	// probe is as in checkWith.
	probe(ctx context.Context) (string, error)
}

type file struct {
	Path     string    `json:"path"`
	Size     int64     `json:"size"`
	Modified time.Time `json:"modified,omitzero"`
}

// storage implements the functions that files and s3 share.
type storage struct{ store store }

func storageFunctions(s settings, files store) map[string]function {
	f := storage{files}
	return map[string]function{"list": f.list, "read": f.read, "write": f.write, "watch": f.watch, catalog.Check: s.checkWith(files.probe)}
}

type storageArguments struct {
	Path, Pattern, Format string
	Content               json.RawMessage
	Interval              float64
}

// bindStorage returns the arguments of a call, with a path that stays inside the store.
func bindStorage(c *call) (args storageArguments, err error) {
	if err := c.bind(catalog.Files, &args); err != nil {
		return args, err
	}
	segments := strings.FieldsFunc(args.Path, func(r rune) bool { return r == '/' || r == '\\' })
	switch {
	case path.IsAbs(args.Path) || slices.Contains(segments, ".."):
		return args, forbiddenf(`the path %.200q is not allowed: it must be relative to the connection's folder, and cannot contain ".."`, args.Path)
	case strings.ContainsRune(args.Path, 0), args.Format != "" && path.Clean(args.Path) == ".":
		return args, invalidf("the path %.200q is not the name of a file", args.Path)
	case !doublestar.ValidatePattern(args.Pattern):
		return args, invalidf("the pattern %.200q is not valid", args.Pattern)
	case (c.function == "read" || c.function == "write") && !slices.Contains([]string{"text", "json", "base64"}, args.Format):
		return args, invalidf("the format must be text, json or base64, not %.40q", args.Format)
	}
	args.Path = path.Clean(args.Path)
	return args, nil
}

func (s storage) list(ctx context.Context, c *call) (any, error) {
	args, err := bindStorage(c)
	if err != nil {
		return nil, err
	}
	return s.matching(ctx, args)
}

// matching returns the files that a folder and a pattern select, sorted by path.
func (s storage) matching(ctx context.Context, args storageArguments) (_ []file, err error) {
	ctx, done := withTimeout(ctx, ioTimeout)
	defer done(&err)
	files := []file{}
	deep := strings.Contains(args.Pattern, "/") || strings.Contains(args.Pattern, "**")
	err = s.store.walk(ctx, args.Path, deep, func(f file) error {
		if doublestar.MatchUnvalidated(args.Pattern, strings.TrimPrefix(f.Path, args.Path+"/")) {
			f.Modified = f.Modified.UTC()
			files = append(files, f)
		}
		if len(files) > maxFiles {
			return tooLargef("too many files match (limit %d); use a narrower path or pattern", maxFiles)
		}
		return ctx.Err()
	})
	slices.SortFunc(files, func(a, b file) int { return strings.Compare(a.Path, b.Path) })
	return files, err
}

func (s storage) read(ctx context.Context, c *call) (_ any, err error) {
	args, err := bindStorage(c)
	if err != nil {
		return nil, err
	}
	ctx, done := withTimeout(ctx, ioTimeout)
	defer done(&err)
	content, err := s.store.read(ctx, args.Path)
	switch {
	case err != nil:
		return nil, err
	case args.Format == "base64":
		return base64.StdEncoding.EncodeToString(content), nil
	case !utf8.Valid(content):
		return nil, invalidf("the file %s is not UTF-8 text; read it with the format base64", args.Path)
	}
	text := strings.TrimPrefix(string(content), "\ufeff")
	if args.Format == "text" {
		return text, nil
	}
	if !json.Valid([]byte(text)) {
		return nil, invalidf("the file %s is not valid JSON", args.Path)
	}
	compact, err := encode(json.RawMessage(text))
	return json.RawMessage(compact), err
}

func (s storage) write(ctx context.Context, c *call) (_ any, err error) {
	args, err := bindStorage(c)
	if err != nil {
		return nil, err
	}
	content, err := contentOf(args.Content, args.Format)
	if err != nil {
		return nil, err
	}
	ctx, done := withTimeout(ctx, ioTimeout)
	defer done(&err)
	return file{Path: args.Path, Size: int64(len(content))}, s.store.write(ctx, args.Path, content)
}

func notFound(name string) error {
	return &failure{kind: "NotFound", message: name + " does not exist"}
}
