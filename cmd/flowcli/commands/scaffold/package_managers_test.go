package scaffold

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestInstructionsUseTheProjectsPackageManager(t *testing.T) {
	for _, test := range []struct {
		language string
		before   files
		want     string
	}{
		{python, files{"shop/a.py": ""}, "pip install"},
		{python, files{"shop/a.py": "", "shop/uv.lock": ""}, "uv add --dev"},
		{python, files{"uv.lock": ""}, "uv pip install"},
		{python, files{"shop/pyproject.toml": "[tool.poetry]\n"}, "poetry add"},
		{typeScript, files{"shop/package.json": `{"packageManager": "yarn@4.0.0"}`}, "yarn add"},
		{typeScript, files{"shop/package.json": "{}", "pnpm-lock.yaml": ""}, "pnpm add"},
		{typeScript, files{"pnpm-lock.yaml": ""}, "pnpm install\n  pnpm test"},
		{typeScript, files{"shop/package.json": "{}", "shop/package-lock.json": "", "yarn.lock": ""}, "npm install"},
	} {
		root := t.TempDir()
		for file, text := range test.before {
			check(t, writeNew(filepath.Join(root, file), []byte(text)))
		}
		if done, err := initialize(t.Context(), filepath.Join(root, "shop"), test.language); err != nil || !strings.Contains(done.next, "\n  "+test.want) {
			t.Errorf("%v: got %s (%v), want %s", test.before, done.next, err, test.want)
		}
	}
}
