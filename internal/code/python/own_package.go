package python

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/elasticcode/flow/internal/code/build"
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
	version := b.ownVersion()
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

// ownRequirement matches a requirement of elasticcode, also in a line of setup.py. It captures the specifier.
var ownRequirement = regexp.MustCompile(`(?im)(?:^|["'\s])elasticcode\s*(?:\[[^\]]*\])?\s*(\(?[=~!<>][\w.*=~!<>, ]*)`)

// ownVersion returns the version that declareOwnPackage records.
func (b *builder) ownVersion() string {
	texts := append(declaredDependencies(b.checkout.Dir, b.needs.Package), b.needs.Requirements, b.needs.Constraints)
	if root, err := os.OpenRoot(b.checkout.Dir); err == nil {
		defer root.Close()
		for _, name := range []string{"setup.py", "setup.cfg"} {
			text, _ := root.ReadFile(filepath.Join(b.needs.Package, name)) // most projects have neither
			texts = append(texts, string(text))
		}
	}
	return compatibleVersion(sdk.Version(), strings.Join(texts, "\n"))
}

// compatibleVersion returns the current version, or an earlier one if the requirements exclude the
// current. Each release runs the programs of earlier ones, so a pin must not break an upgraded node's build.
func compatibleVersion(current, requirements string) string {
	specifier, candidates := "", []string{current, firstVersion}
	for _, match := range ownRequirement.FindAllStringSubmatch(requirements, -1) {
		specifier += match[1] + ","
	}
	for _, clause := range build.VersionClause.FindAllStringSubmatch(specifier, -1) {
		candidates = append(candidates, clause[2])
	}
	for _, version := range candidates {
		if build.Satisfies(version, specifier+">="+firstVersion+",<="+current) {
			return version
		}
	}
	return current
}

// firstVersion is the package's oldest released version.
const firstVersion = "0.2.0"
