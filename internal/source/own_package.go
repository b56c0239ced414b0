package source

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	sdk "github.com/elasticcode/flow/sdk/python"
)

// declareOwnPackage tells installers that elasticcode is there: workers bring it along. Else a repository that
// names it would get, and run the build of, the package of that name on PyPI, which is another.
//
// A .dist-info folder is all that makes a package installed (packaging.python.org, "Recording installed projects").
func (b *builder) declareOwnPackage() error {
	root, err := os.OpenRoot(b.dir) // the interpreter that made it may be the processor's: no link leads out of it
	if err != nil {
		return err
	}
	defer root.Close()
	sites, err := fs.Glob(root.FS(), "lib/*/site-packages")
	if err != nil {
		return err
	}
	version := sdk.Version()
	for _, site := range sites {
		info := "elasticcode-" + version + ".dist-info"
		files := map[string]string{
			"METADATA": "Metadata-Version: 2.1\nName: elasticcode\nVersion: " + version + "\n",
			"RECORD":   info + "/METADATA,,\n" + info + "/RECORD,,\n", // without it pip refuses to put another version in its place
		}
		if err := root.Mkdir(filepath.Join(site, info), 0o755); err != nil {
			return fmt.Errorf("declare the package elasticcode: %w", err)
		}
		for name, text := range files {
			if err := root.WriteFile(filepath.Join(site, info, name), []byte(text), 0o644); err != nil {
				return fmt.Errorf("declare the package elasticcode: %w", err)
			}
		}
	}
	return nil
}
