package source

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	sdk "github.com/elasticcode/flow/sdk/python"
)

// declareOwnPackage marks elasticcode as installed, since workers provide it. Otherwise a
// repository that requires it would download and build the unrelated PyPI package with that name.
//
// A .dist-info directory is enough to mark a package as installed (packaging.python.org, "Recording
// installed projects").
func (b *builder) declareOwnPackage() error {
	root, err := os.OpenRoot(b.dir) // the processor's interpreter may have created it, so links must not escape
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
			"RECORD":   info + "/METADATA,,\n" + info + "/RECORD,,\n", // pip needs it to replace the package with another version
		}
		if err := root.Mkdir(filepath.Join(site, info), 0o755); err != nil {
			return fmt.Errorf("cannot add the elasticcode package to the Python environment: %w", err)
		}
		for name, text := range files {
			if err := root.WriteFile(filepath.Join(site, info, name), []byte(text), 0o644); err != nil {
				return fmt.Errorf("cannot add the elasticcode package to the Python environment: %w", err)
			}
		}
	}
	return nil
}
