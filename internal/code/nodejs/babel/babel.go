// Package babel provides the source code of Babel's parser, which reads JavaScript and TypeScript.
//
// The npm package is not committed. make downloads it with download.py, and the build embeds it.
// A program that was built without it gets it from npm on first use. To update it, run:
//
//	npm view --json @babel/parser@VERSION version dist.integrity > files/lock.json
package babel

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha512"
	"embed"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
)

//go:embed files
var embedded embed.FS

var loaded atomic.Pointer[string]

// NPM runs npm in a directory.
type NPM func(ctx context.Context, dir string, arguments ...string) error

// Parser returns the parser as a CommonJS module. It calls npm only if the package is not embedded.
func Parser(ctx context.Context, npm NPM) (string, error) {
	if source := loaded.Load(); source != nil {
		return *source, nil
	}
	source, err := load(ctx, embedded, npm)
	if err == nil {
		loaded.Store(&source)
	}
	return source, err
}

// lock identifies the package's archive.
type lock struct {
	Version   string `json:"version"`
	Integrity string `json:"dist.integrity"`
}

func (l lock) matches(archive []byte) bool {
	sum := sha512.Sum512(archive)
	return l.Integrity == "sha512-"+base64.StdEncoding.EncodeToString(sum[:])
}

func load(ctx context.Context, files fs.FS, npm NPM) (string, error) {
	text, err := fs.ReadFile(files, "files/lock.json")
	if err != nil {
		return "", err
	}
	var locked lock
	if err := json.Unmarshal(text, &locked); err != nil {
		return "", err
	}
	archive, err := fs.ReadFile(files, "files/parser.tgz")
	if err != nil || !locked.matches(archive) {
		if archive, err = locked.download(ctx, npm); err != nil {
			return "", fmt.Errorf("this build does not contain @babel/parser %s, and cannot download it: %w", locked.Version, err)
		}
	}
	return extract(archive, "package/lib/index.js")
}

// download returns the archive from npm's cache, or else from the registry.
func (l lock) download(ctx context.Context, npm NPM) ([]byte, error) {
	dir, err := os.MkdirTemp("", "flow-babel-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := npm(ctx, dir, "pack", "--prefer-offline", "--ignore-scripts", "@babel/parser@"+l.Version); err != nil {
		return nil, err
	}
	archive, err := os.ReadFile(filepath.Join(dir, "babel-parser-"+l.Version+".tgz"))
	if err == nil && !l.matches(archive) {
		return nil, errors.New("the registry's package has the wrong checksum")
	}
	return archive, err
}

func extract(archive []byte, name string) (string, error) {
	unzipped, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return "", err
	}
	for files := tar.NewReader(unzipped); ; {
		header, err := files.Next()
		if err != nil {
			return "", fmt.Errorf("find %s in @babel/parser: %w", name, err)
		}
		if header.Name == name {
			content, err := io.ReadAll(files)
			return string(content), err
		}
	}
}
