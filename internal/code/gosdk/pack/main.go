// Command pack writes internal/code/gosdk/sdk.zip from sdk/go. Run it in the root of the repository.
package main

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"log"
	"os"
	"strings"
)

func main() {
	var packed bytes.Buffer
	files, archive := os.DirFS("sdk/go"), zip.NewWriter(&packed)
	err := fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		if name == "flownode" { // it is a separate module
			return fs.SkipDir
		}
		if err != nil || e.IsDir() || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		w, err := archive.Create(name)
		if err == nil {
			_, err = w.Write(text)
		}
		return err
	})
	if err = errors.Join(err, archive.Close()); err == nil {
		err = os.WriteFile("internal/code/gosdk/sdk.zip", packed.Bytes(), 0o644)
	}
	if err != nil {
		log.Fatal(err)
	}
}
