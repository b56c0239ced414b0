//go:build e2e

package features

import "testing"

func TestTypeScriptTestsUseFakesAndSkipTime(t *testing.T) {
	t.Parallel()
	shell := newNPMShell(t)
	shell.check(`cp -r ~/flow/sim/features/testdata/typescript-testing/. . && npm install --silent "$(flowcli sdk typescript)"`, "")
	shell.check(`ln -s ~/flow/sdk/typescript/{node_modules/tsx,vitest/node_modules/vitest} node_modules`, "")
	shell.check(`node --test node.test.mjs`, "... pass 7")
	shell.check(`node node_modules/vitest/vitest.mjs run vitest.test.ts`, "")
	shell.check(`! ls -d "$TMPDIR"/flowtest*`, "")
}
