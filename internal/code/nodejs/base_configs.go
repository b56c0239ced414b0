package nodejs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	extendsValue = regexp.MustCompile(`"extends"\s*:\s*("[^"]*"|\[[^\]]*\])`)
	// baseConfig captures a name in that value, its package, and the path within that package.
	baseConfig = regexp.MustCompile(`"(((?:@[^/"]+/)?[^/"]*)([^"]*))"`)
)

// withBaseConfigs appends a tsconfig.json to files, with all that it extends. They need not exist.
func withBaseConfigs(files []string, file string) []string {
	if slices.Contains(files, file) {
		return files
	}
	files = append(files, file)
	text, _ := os.ReadFile(file) // tsx reports a missing file
	value := extendsValue.FindStringSubmatch(stringOrComment.ReplaceAllString(string(text), "$1"))
	if value == nil {
		return files
	}
	for _, name := range baseConfig.FindAllStringSubmatch(value[1], -1) {
		base := name[1]
		if strings.HasPrefix(base, ".") {
			base = filepath.Join(filepath.Dir(file), base)
		} else if folder, found := resolvePackage(filepath.Dir(file), name[2]); found != nil {
			base = filepath.Join(folder, name[3])
		}
		if info, err := os.Stat(base); err != nil {
			base = strings.TrimSuffix(base, ".json") + ".json"
		} else if info.IsDir() {
			base = filepath.Join(base, "tsconfig.json")
		}
		if filepath.IsAbs(base) {
			files = withBaseConfigs(files, base)
		}
	}
	return files
}
