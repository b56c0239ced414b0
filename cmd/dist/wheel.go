package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/elasticcode/flow/sdk/python"
)

// wheelTags has the platform tags of the platforms that run a node. The Linux programs are static, so
// they suit every C library.
var wheelTags = map[string][]string{
	"linux/amd64":  {"manylinux2014_x86_64", "musllinux_1_1_x86_64"},
	"linux/arm64":  {"manylinux2014_aarch64", "musllinux_1_1_aarch64"},
	"darwin/amd64": {"macosx_13_0_x86_64"},
	"darwin/arm64": {"macosx_13_0_arm64"},
}

// built is a compiled target.
type built struct {
	target
	executable, notices []byte
}

// wheel returns the name and content of the wheel that installs one platform's programs.
func (r release) wheel(tags []string, programs []built) (name string, data []byte, err error) {
	stem := "elasticcode_cli-" + python.Version()
	info := stem + ".dist-info/"
	var files []file
	for _, p := range programs {
		files = append(files, file{stem + ".data/scripts/" + p.program, 0o755, p.executable})
	}
	for _, p := range programs {
		files = append(files, file{info + "licenses/" + p.program + "/THIRD_PARTY_NOTICES.txt", 0o644, p.notices})
	}
	metadata := fmt.Appendf(nil, "Metadata-Version: 2.1\nName: elasticcode-cli\nVersion: %s\nSummary: The programs flow-node and flowcli\nRequires-Dist: elasticcode==%[1]s\n", python.Version())
	format := []byte("Wheel-Version: 1.0\nGenerator: flow-dist\nRoot-Is-Purelib: false\n")
	for _, tag := range tags {
		format = fmt.Appendf(format, "Tag: py3-none-%s\n", tag)
	}
	files = append(files, file{info + "METADATA", 0o644, metadata}, file{info + "WHEEL", 0o644, format})
	var record []byte
	for _, f := range files {
		sum := sha256.Sum256(f.data)
		record = fmt.Appendf(record, "%s,sha256=%s,%d\n", f.name, base64.RawURLEncoding.EncodeToString(sum[:]), len(f.data))
	}
	var archive bytes.Buffer
	err = r.writeZip(&archive, append(files, file{info + "RECORD", 0o644, append(record, info+"RECORD,,\n"...)}))
	return stem + "-py3-none-" + strings.Join(tags, ".") + ".whl", archive.Bytes(), err
}
