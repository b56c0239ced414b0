package dev

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/cmd/flowcli/worktree"
)

// uploadingDevelopment has a node that cannot read it. uploaded receives the files of each upload.
func uploadingDevelopment(t *testing.T, dir string, uploaded *string) (*development, *strings.Builder) {
	d, err := openDevelopment(t.Context(), dir)
	check(t, err)
	notes := new(strings.Builder)
	d.c.Err = notes
	d.runSpawn = func(ctx context.Context, deployment Deployment) (err error) {
		if deployment.BeforeUpload != nil {
			if err := deployment.BeforeUpload(); err != nil {
				return err
			}
		}
		*uploaded, err = d.git(ctx, "ls-tree", "-r", "--name-only", "HEAD")
		return err
	}
	return d, notes
}

func TestAnUploadHasNoIgnoredFilesOrLinks(t *testing.T) {
	root := writeTree(t, files{"global": ".npmrc", ".gitignore": "uv.lock\n*.key", ".git/info/exclude": "local.js",
		"app/pyproject.toml": "[tool.elasticcode]\nmodule = 'shop'", "app/shop.py": "", "app/.gitignore": ".env\nmedia/", "app/.env": "", "app/media/a": "",
		"app/.npmrc": "", "app/uv.lock": "", "app/conf/a.key": "", "app/conf/b": "", "app/local.js": "", "app/__pycache__/shop.pyc": ""})
	config := filepath.Join(root, "gitconfig")
	check(t, os.WriteFile(config, []byte("[core]\nexcludesFile = "+filepath.Join(root, "global")), 0o600))
	t.Setenv("GIT_CONFIG_GLOBAL", config)
	_, err := worktree.Git(t.Context(), root, "init", "--quiet")
	check(t, err)
	var uploaded string
	d, notes := uploadingDevelopment(t, filepath.Join(root, "app"), &uploaded)
	for _, text := range []string{"x = 1", "x = 22"} {
		check(t, os.WriteFile(filepath.Join(d.dir, "shop.py"), []byte(text), 0o600))
		uploaded = ""
		if check(t, d.spawn(t.Context())); strings.Join(strings.Fields(uploaded), " ") != ".flow-dev .gitignore conf/b pyproject.toml shop.py" {
			t.Errorf("uploaded %q", uploaded)
		}
	}
	if want := "Not uploading these ignored files: .env, .npmrc, conf/a.key, local.js, media, uv.lock\n"; strings.Count(notes.String(), want) != 1 {
		t.Errorf("the notes are %q, want one %q", notes, want)
	}
}

func TestAnIgnoredEntryPointIsNotUploaded(t *testing.T) {
	for entry, tree := range map[string]files{
		"shop.py":      {".git/info/exclude": "shop.py", "pyproject.toml": "[tool.elasticcode]\nmodule = 'shop'", "shop.py": ""},
		"dist/shop.js": {".gitignore": "dist", "package.json": `{"elasticcode": {"app": "dist/*.js"}}`, "dist/shop.js": ""},
	} {
		root, uploaded := writeTree(t, tree), ""
		_, err := worktree.Git(t.Context(), root, "init", "--quiet")
		check(t, err)
		d, _ := uploadingDevelopment(t, root, &uploaded)
		if err := d.spawn(t.Context()); err == nil || !strings.Contains(err.Error(), entry+": git ignores the entry point") || uploaded != "" {
			t.Errorf("%s: uploaded %q, with the error %v", entry, uploaded, err)
		}
	}
}
