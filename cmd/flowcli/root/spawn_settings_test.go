package root

import (
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// Manual changes must be kept.
func TestDecoratorConfiguresSocket(t *testing.T) {
	f := &fake{functions: []string{"do_this"}, sources: map[string]string{"do_this": "@task(retries=3, retry_delay='60s', no_retry=[ValueError], cron='30 2 * * *')\ndef do_this(): ..."}}
	f.statuses = []*messages.Object{becoming("running", "")}
	s := newShell(t, f)
	spawn := func() ran {
		t.Helper()
		r := s.run("spawn", "-g", repo, "-m", "my.module", "-n", "proc1")
		wants(t, r, 0, "my.module.do_this\n")
		return r
	}
	spawn()
	o, _ := f.find(messages.Kind_KIND_SOCKET, "my.module.do_this")
	has := o.GetSocket()
	if has.GetRetries() != 3 || has.GetRetrydelay() != 60_000 || has.NoRetry[0] != "ValueError" || has.Cron != "30 2 * * *" || !has.Scheduled {
		t.Fatalf("the socket is %v", has)
	}
	f.add(&messages.Object{Name: "do_this", Kind: messages.Kind_KIND_TASK, Spec: &messages.Object_Task{Task: &messages.Task{Processor: "proc1", Function: "do_this", Source: f.sources["do_this"]}}})
	by := int32(7)
	has.Retries = &by
	f.sources["do_this"] = "@task(retries=5, retry_delay='10s')\ndef do_this(): ..."
	r := spawn()
	if has.GetRetries() != 7 || has.GetRetrydelay() != 10_000 || len(has.NoRetry) > 0 || has.Cron != "" || has.Scheduled {
		t.Errorf("the socket is %v", has)
	}
	if !strings.Contains(r.err, "my.module.do_this: kept the manually set retries") {
		t.Errorf("stderr: %s", r.err)
	}
	for source, why := range map[string]string{
		"@task(retries=MOST)\ndef do_this(): ...":   "retries=MOST: the value must be a literal",
		"@task(tries=3)\ndef do_this(): ...":        "tries=3: unknown setting",
		"@task(timelimit='soon')\ndef do_this(): …": "timelimit=soon: must be",
	} {
		f.sources["do_this"] = source
		complains(t, s.run("spawn", "-g", repo, "-m", "my.module", "-n", "proc1"), 2, why)
	}
}

func TestInvalidSettingsFailBeforeAnyChange(t *testing.T) {
	for settings, why := range map[string]string{
		"cron='nightly'":               "it means nothing",
		"timezone='Mars'":              "it means nothing",
		"cron='@daily', interval='5m'": "cron and interval cannot be used together",
		"rate='10 a second'":           "N/s",
	} {
		f := &fake{functions: []string{"do_this"}, sources: map[string]string{"do_this": "@task(" + settings + ")\ndef do_this(): ..."}}
		complains(t, newShell(t, f).run("spawn", "-g", repo, "-m", "my.module", "-n", "proc1"), 2, "read settings of do_this", why)
		if _, made := f.find(messages.Kind_KIND_QUEUE, "proc1"); made == nil {
			t.Errorf("%s: the queue was made", settings)
		}
	}
}
