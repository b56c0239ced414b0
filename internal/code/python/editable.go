package python

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Developers use editable installs, so a project finds both its data files and its build output. A
// regular install omits undeclared files. To get the same effect, installed files that are
// identical in the checkout are removed. If the build generated more files, the checkout's files
// are copied next to them instead.

// checkoutLink is a .pth file, which appends a directory to Python's search path at startup.
const checkoutLink = "flow-checkout.pth"

// roots are the directories in a project that can contain its packages.
var roots = []string{"", "src", "lib", "python"}

// makeEditable makes the newly installed project use its checkout.
func (b *builder) makeEditable() error {
	site, files, err := b.installedFiles()
	if err != nil || len(files) == 0 {
		return err
	}
	// The build and the repository can both have links, which the node must not follow out of them.
	installed, err := os.OpenRoot(b.dir)
	if err != nil {
		return err
	}
	defer installed.Close()
	sources, err := os.OpenRoot(b.checkout.Dir)
	if err != nil {
		return err
	}
	defer sources.Close()
	within, err := filepath.Rel(b.dir, site)
	if err != nil {
		return err
	}
	for _, file := range files {
		if top, _, _ := strings.Cut(file, "/"); !slices.Contains(b.packages, strings.TrimSuffix(top, ".py")) {
			b.packages = append(b.packages, strings.TrimSuffix(top, ".py"))
		}
	}
	for _, root := range roots {
		from := filepath.Join(b.checkout.Dir, filepath.FromSlash(b.needs.Package), root)
		if !slices.ContainsFunc(files, func(file string) bool { return !sameFile(filepath.Join(from, file), filepath.Join(site, file)) }) {
			if b.needs.Metadata != "" {
				b.linked, from = path.Join(".", b.needs.Package, root), sharedLink
			} else if b.needs.Build != nil {
				from = filepath.Join(b.dir, builtCheckout, filepath.FromSlash(b.needs.Package), root)
			}
			return linkCheckout(installed, within, from, files)
		}
	}
	b.site = within
	return b.completePackages(sources, installed)
}

// completePackages copies the files that the installed packages lack from their sources.
func (b *builder) completePackages(sources, installed *os.Root) error {
	for _, name := range b.packages {
		for _, root := range roots {
			from := path.Join(b.needs.Package, root, name)
			if info, err := sources.Stat(from); err == nil && info.IsDir() {
				if err := copyMissing(sources, from, installed, filepath.Join(b.site, name)); err != nil {
					return err
				}
				break
			}
		}
	}
	return nil
}

// installedFiles returns the project's installed importable files, and their directory. Installers
// record a project's origin and files (PEP 610, PEP 627).
func (b *builder) installedFiles() (site string, files []string, err error) {
	origins, err := filepath.Glob(filepath.Join(b.dir, "lib", "python*", "site-packages", "*.dist-info", "direct_url.json"))
	if err != nil {
		return "", nil, err
	}
	for _, origin := range origins {
		text, err := os.ReadFile(origin)
		if err != nil {
			return "", nil, err
		}
		if !installedFrom(text, filepath.Join(b.scratch, "sources", filepath.FromSlash(b.needs.Package))) {
			continue
		}
		record, err := os.Open(filepath.Join(filepath.Dir(origin), "RECORD"))
		if err != nil {
			return "", nil, err
		}
		defer record.Close()
		reader := csv.NewReader(record)
		reader.FieldsPerRecord = -1
		for {
			line, err := reader.Read()
			if errors.Is(err, io.EOF) {
				return filepath.Dir(filepath.Dir(origin)), files, nil
			}
			if err != nil {
				return "", nil, err
			}
			top, _, _ := strings.Cut(line[0], "/")
			if filepath.IsLocal(line[0]) && !strings.HasSuffix(top, ".dist-info") && path.Ext(line[0]) != ".pyc" {
				files = append(files, line[0])
			}
		}
	}
	return "", nil, nil
}

// installedFrom reports whether a direct_url.json names a folder. Other packages can come from the same checkout.
func installedFrom(origin []byte, dir string) bool {
	var direct struct{ URL string }
	if json.Unmarshal(origin, &direct) != nil {
		return false
	}
	address, err := url.Parse(direct.URL)
	if err != nil {
		return false
	}
	named, err := os.Stat(address.Path)
	wanted, wantedErr := os.Stat(dir)
	return err == nil && wantedErr == nil && os.SameFile(named, wanted)
}

// linkCheckout makes Python import from the checkout the packages that were installed unchanged.
func linkCheckout(installed *os.Root, site, from string, files []string) error {
	for _, file := range files {
		if err := installed.Remove(filepath.Join(site, file)); err != nil {
			return err
		}
		for folder := path.Dir(file); folder != "."; folder = path.Dir(folder) {
			_ = installed.RemoveAll(filepath.Join(site, folder, "__pycache__"))
			if installed.Remove(filepath.Join(site, folder)) != nil {
				break // the checkout has different content
			}
		}
	}
	return installed.WriteFile(filepath.Join(site, checkoutLink), []byte(from+"\n"), 0o600)
}

// sameFile reports whether two files have the same content.
func sameFile(a, b string) bool {
	one, err := os.Open(a)
	if err != nil {
		return false
	}
	defer one.Close()
	other, err := os.Open(b)
	if err != nil {
		return false
	}
	defer other.Close()
	var left, right [64 << 10]byte
	for {
		n, errLeft := io.ReadFull(one, left[:])
		m, errRight := io.ReadFull(other, right[:])
		if !bytes.Equal(left[:n], right[:m]) {
			return false
		}
		if errLeft != nil || errRight != nil {
			return errors.Is(errLeft, errRight)
		}
	}
}

// copyMissing copies the files of a folder that another one lacks.
func copyMissing(sources *os.Root, from string, installed *os.Root, to string) error {
	return fs.WalkDir(sources.FS(), from, func(file string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(from, file)
		if err != nil {
			return err
		}
		target := filepath.Join(to, rel)
		if e.IsDir() {
			if e.Name() == "__pycache__" {
				return fs.SkipDir
			}
			return installed.MkdirAll(target, 0o700)
		}
		if _, err := installed.Lstat(target); err == nil {
			return nil
		}
		info, err := sources.Stat(file) // follows links
		if err != nil {
			// A link out of the checkout stays a link, which workers follow with their own permissions.
			return installed.Symlink(filepath.Join(sources.Name(), file), target)
		}
		if !info.Mode().IsRegular() {
			return nil
		}
		r, err := sources.Open(file)
		if err != nil {
			return err
		}
		defer r.Close()
		w, err := installed.OpenFile(target, os.O_CREATE|os.O_EXCL|os.O_WRONLY, info.Mode().Perm())
		if err != nil {
			return err
		}
		_, err = io.Copy(w, r)
		return errors.Join(err, w.Close())
	})
}
