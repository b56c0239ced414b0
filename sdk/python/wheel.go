package python

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"fmt"
	"io/fs"
	"regexp"
	"time"
)

// installed contains the package and the compatibility modules for pyfi.
//
//go:embed _elasticcode_kombu.py elasticcode/*.py elasticcode/*/*.py elasticcode/py.typed pyfi/client/*.py pyfi/client/*/*.py pyfi/db/*.py
var installed embed.FS

//go:embed pyproject.toml
var project string

var projectField = regexp.MustCompile(`(?m)^(version|description|requires-python|elasticcode|elasticcode-url) = "(.*)"$`)

// projectFields returns the package's fields from pyproject.toml.
func projectFields() map[string]string {
	about := map[string]string{}
	for _, f := range projectField.FindAllStringSubmatch(project, -1) {
		about[f[1]] = f[2]
	}
	return about
}

var extraField = regexp.MustCompile(`(?m)^([a-z-]+) = \["([a-z-]+>=.*)"\]$`)

// extras returns the metadata for the optional dependencies. Each extra has one requirement, with a
// minimum version.
func extras() (metadata string) {
	for _, f := range extraField.FindAllStringSubmatch(project, -1) {
		metadata += fmt.Sprintf("Provides-Extra: %s\nRequires-Dist: %s; extra == %[1]q\n", f[1], f[2])
	}
	return metadata
}

// Version returns the package's version.
func Version() string { return projectFields()["version"] }

// Wheel returns the package as a wheel, with the same content as build/backend.py produces.
func Wheel() (name string, wheel []byte, err error) {
	about := projectFields()
	stem := "elasticcode-" + about["version"]
	var out bytes.Buffer
	archive, record := zip.NewWriter(&out), ""
	put := func(name string, text []byte) error {
		sum := sha256.Sum256(text)
		record += fmt.Sprintf("%s,sha256=%s,%d\n", name, base64.RawURLEncoding.EncodeToString(sum[:]), len(text))
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Date(1980, 1, 1, 0, 0, 0, 0, time.UTC)})
		if err == nil {
			_, err = w.Write(text)
		}
		return err
	}
	err = fs.WalkDir(installed, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := installed.ReadFile(name)
		if err != nil {
			return err
		}
		return put(name, text)
	})
	info := stem + ".dist-info/"
	for _, f := range [][2]string{
		{"METADATA", fmt.Sprintf("Metadata-Version: 2.1\nName: elasticcode\nVersion: %s\nSummary: %s\nRequires-Python: %s\n", about["version"], about["description"], about["requires-python"]) + extras()},
		{"entry_points.txt", "[pytest11]\nelasticcode = " + about["elasticcode"] + "\n\n[kombu.serializers]\nelasticcode-url = " + about["elasticcode-url"] + "\n"},
		{"WHEEL", "Wheel-Version: 1.0\nGenerator: flowcli\nRoot-Is-Purelib: true\nTag: py3-none-any\n"},
	} {
		if err == nil {
			err = put(info+f[0], []byte(f[1]))
		}
	}
	if err == nil {
		err = put(info+"RECORD", []byte(record+info+"RECORD,,\n"))
	}
	if err == nil {
		err = archive.Close()
	}
	return stem + "-py3-none-any.whl", out.Bytes(), err
}
