package nodejs

import (
	"slices"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

func TestModuleWithDeclarationsNeedsAnImport(t *testing.T) {
	t.Parallel()
	l := nodeReader(t)
	for code, want := range map[string]bool{
		`import { task as t } from "elasticcode"; export const a = t({}); export function f() {}`:    true,
		`const flow = require("elasticcode"); exports.a = (0, flow.actor)({}); exports.f = () => {}`: true,
		`import { define } from "./define.js"; export const a = define("a")`:                         true,
		`export * from "./tasks.js"`: true,
		`import { actor } from "elasticcode"; import { task } from "gulp"; export const f = () => actor(task(), 1)`:           false,
		`import { Limit } from "elasticcode"; new Limit({}); export function f() {}`:                                          true,
		`import { step } from "elasticcode"; export const f = () => step("a", g, { sharedLimit })`:                            true,
		`import "./limits.js"; /** @task sharedLimit=llm */ export function f() {}`:                                           true,
		`import "elasticcode"; import { Limit, step } from "x"; export const f = () => step(new Limit(), g, { sharedLimit })`: false,
		`export const limit = 3`: false,
	} {
		functions, _, reason, err := l.readModule(t.Context(), module.Module{Name: "shop", File: "shop.js"}, []byte(code), "exported")
		if names := module.FunctionNames(functions); len(names) > 0 && !slices.Equal(names, []string{"f"}) {
			t.Errorf("%s: hints would list %q", code, names)
		}
		if got := slices.ContainsFunc(functions, (*messages.Function).IsPlaceholder); got != want || reason != "" || err != nil {
			t.Errorf("%s: got %t (%q, %v)", code, got, reason, err)
		}
	}
}

func TestCronStepThatEndsACommentIsExplained(t *testing.T) {
	t.Parallel()
	l := nodeReader(t)
	for code, want := range map[string]string{
		"/**\n * @task retries=1\n * cron='0 */2 * * *' */\nexport function f() {}": `line 3: the "*/" in the cron expression ends the comment`,
		"/** @task cron=\"0 * * * *\" */\nexport function f( {}":                    "line 2: Unexpected token",
		"// @task cron=\"*/5 * * * *\"\nexport function f() {}":                     "*/5 * * * *",
	} {
		functions, _, got, err := l.readModule(t.Context(), module.Module{Name: "shop", File: "shop.mjs"}, []byte(code), "tagged")
		if len(functions) > 0 {
			got = functions[0].Settings[0].Value
		}
		if !strings.HasPrefix(got, want) || err != nil {
			t.Errorf("%s: got %q (%v), want %q", code, got, err, want)
		}
	}
}

func TestAllSettledIsReportedWhereItHidesACancellation(t *testing.T) {
	t.Parallel()
	const code = `/** @durable */ export async function hides(x) { await Promise.allSettled(x) }
/** @durable */ export async function unknown(x) { await Promise[x.how](x) }
/** @durable */ export async function safe(x) { await Promise["all"]([step("a", () => Promise.allSettled(x)), shield(() => Promise.allSettled(x))]) }
/** @task */ export async function plain(x) { await Promise.allSettled(x) }`
	_, report, reason, err := nodeReader(t).readModule(t.Context(), module.Module{Name: "shop", File: "shop.mjs"}, []byte(code), "tagged")
	want := []string{"shop.mjs, line 1: warning: hides is durable and uses Promise.allSettled", "shop.mjs, line 2: warning: unknown is durable and may use"}
	if got := report.notes("shop.mjs"); err != nil || !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q (%q, %v)", got, reason, err)
	}
}
