package python

import "testing"

func TestRequirementsStandAlone(t *testing.T) {
	for text, want := range map[string]bool{
		"requests":                                         true,
		"requests==2.31.0 # a remark":                      true,
		"requests[socks, use_chardet] >=2,<3":              true,
		`numpy (>=1.2) ; python_version < "3.12"`:          true,
		"a==1\nb~=2.0; sys_platform == 'linux'":            true,
		"a==1.0 \\\n--hash=sha256:00 \\\n--hash=sha256:01": true,
		"--extra-index-url https://host/simple\na":         true,
		"a @ https://host/a-1.0.whl":                       true,
		"git+https://host/x.git@v1#egg=x":                  true,

		"libs/helper":                      false,
		"./libs/helper":                    false,
		".":                                false,
		"-e .":                             false,
		"--editable=libs/helper":           false,
		"helper-1.0-py3-none-any.whl":      false,
		"helper.tar.gz[extra]":             false,
		"helper @ libs/helper":             false,
		"helper @ file:///srv/helper":      false,
		"helper @ file://${ROOT}/helper":   false,
		"git+file:///srv/helper":           false,
		"-r more.txt":                      false,
		"-c constraints.txt":               false,
		"--constraint=constraints.txt\na":  false,
		"--find-links wheels\nhelper==1.0": false,
		"a\nlibs/helper":                   false,
		`libs\helper`:                      false,
	} {
		if got := standAlone(stripComments(text)); got != want {
			t.Errorf("%q stands alone: %v, want %v", text, got, want)
		}
	}
}

func TestPathsOfTheDevelopersMachineAreIgnored(t *testing.T) {
	dir := t.TempDir()
	for line, ignored := range map[string]bool{
		"elasticcode @ file:///laptop/elasticcode-0.3.0-py3-none-any.whl#sha256=ab": true,
		"elasticcode_cli @ file:///C:/My%20Files/cli.whl":                           true,
		"../dist/elasticcode-0.3.0-py3-none-any.whl \\\n--hash=sha256:ab":           true,
		"My_Shop @ file:///laptop/shop":                                             true,
		"# Editable install with no version control (my-shop==1)\n-e /laptop/shop":  true,
		"elasticcode @ file://" + dir:                                               false,
		"helper @ file:///laptop/helper":                                            false,
	} {
		if got := stripComments(withoutFrozenPaths(line+"\nsix\n", dir, "my-shop")); (got == "six") != ignored {
			t.Errorf("%s: got %q", line, got)
		}
	}
	got := withoutOwnPaths("dependencies = [\n  \"elasticcode-cli\",\n]\n[tool.uv.sources]\nelasticcode-cli = { path = \"../cli.whl\" }\n", dir)
	if want := "dependencies = [\n  \"elasticcode\",\n]\n[tool.uv.sources]\n\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPinOfAnEarlierReleaseIsSatisfied(t *testing.T) {
	for requirement, want := range map[string]string{
		"elasticcode": "0.4.0", "elasticcode>=0.2": "0.4.0", "elasticcode==0.5.0": "0.4.0", "my-elasticcode==0.2.0": "0.4.0",
		"elasticcode==0.2.0": "0.2.0", "elasticcode<0.3": "0.2.0", "six\nElasticCode[celery] ~= 0.3.1": "0.3.1", "requires=['elasticcode (>=0.3,<0.4)']": "0.3",
	} {
		if got := compatibleVersion("0.4.0", requirement); got != want {
			t.Errorf("%s: got %s, want %s", requirement, got, want)
		}
	}
}
