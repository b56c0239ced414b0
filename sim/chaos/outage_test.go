//go:build e2e

package chaos

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// outageCode takes the provider's address and concurrency. Only charges have a retry.
const outageCode = `
from http.client import HTTPConnection
from urllib.parse import urlencode
from elasticcode import Limit, Snooze, actor, durable, step, task, this_call

ADDRESS = %q
provider = Limit("provider", concurrency=%d, per_tag="tenant")

def _ask(operation, job):
    call, connection = this_call(), HTTPConnection(ADDRESS)
    tenant = call.tags.get("tenant", "")
    connection.request("GET", "/?" + urlencode({"operation": operation, "tenant": tenant, "job": job, "key": call.key}))
    response = connection.getresponse()
    connection.close()
    if response.status == 429:
        raise Snooze(after=response.headers["Retry-After"] + "s", pause="limit")
    if response.status != 200:
        raise ConnectionError(f"status {response.status}")
    return tenant

@task(shared_limit=provider)
def summarize(job):
    return _ask("task", job)

@durable
async def draft(job):
    return await step("draft", lambda: _ask("step", job), shared_limit=provider)

@actor(shared_limit=provider)
class Inbox:
    def sort(self, job):
        return _ask("method", job)

@task(shared_limit=provider, retries=1, retry_delay="100ms", after_retries="stall")
def charge(job):
    return _ask("charge", job)

@durable(shared_limit=provider, after_retries="stall")
async def fulfil(job):
    await step("reserve", lambda: _ask("reserve", job))
    try:
        if job %% 2:
            return await charge.submit(job)
        return await step("charge", lambda: _ask("charge", job), retries=1, retry_delay="100ms")
    except Exception:
        await step("release", lambda: _ask("release", job))
        raise

@task(shared_limit=provider)
def alert(stall):
    _ask("alert", stall["parent"])
`

const outageTenants = 20

// tenantApp is an app whose tenants share one provider.
type tenantApp struct {
	*Lab
	t        *testing.T
	provider *mockProvider
	jobs     int
	open     map[string]string // the tenant of each call whose result has not been checked
}

func TestTenantsShareALimitThroughAFailoverAndAnOutage(t *testing.T) {
	o := &tenantApp{Lab: newLab(t, 3, "--cpus", "1").shared(), t: t, open: map[string]string{},
		provider: &mockProvider{throttles: true, keys: map[providerRequest]map[string]bool{}}}
	server := httptest.NewServer(o.provider)
	t.Cleanup(server.Close)
	repository := o.NewRepository("shop.py", fmt.Sprintf(outageCode, server.Listener.Addr(), providerConcurrency))
	o.Commit(repository, "pyproject.toml", "[tool.elasticcode]\napp = \"shop\"\nedition = 3\nconcurrency = 100\n")
	o.CLI("spawn", "-g", repository, "-n", "shop", "-w", "30", Spread(0))
	o.CLI("update", "processor", "shop", "--on-stall", "shop.alert")

	o.flood(func() {})
	o.checkFairness()
	o.flood(func() { o.KillLeader(1) })
	o.stallSagas(Sized(100, 1000))

	o.provider.locked(func() {
		if o.provider.mostOpen != providerConcurrency || o.provider.refused == 0 {
			t.Errorf("the provider had up to %d open requests and refused %d, want %d and some", o.provider.mostOpen, o.provider.refused, providerConcurrency)
		}
		owners := map[string]bool{}
		for request, keys := range o.provider.keys {
			for key := range keys {
				if len(keys) != 1 || owners[key] {
					t.Fatalf("%v had the idempotency keys %v, want one of its own", request, keys)
				}
				owners[key] = true
			}
		}
	})
}

func (o *tenantApp) send(function string, tenant int) string {
	o.jobs++
	name := fmt.Sprint("t", tenant)
	request := &messages.RunRequest{Socket: "shop." + function, Data: new(fmt.Sprint(o.jobs)), RunTags: []string{"tenant=" + name}}
	if strings.Contains(function, ".") {
		*request.Data = fmt.Sprintf("[%q, %d]", name, o.jobs)
	}
	call, err := o.Client.Submit(o.t.Context(), request)
	o.Must(err)
	o.open[call.Id] = name
	return call.Id
}

// finish checks that every call returns its own tenant.
func (o *tenantApp) finish() {
	for id, tenant := range o.open {
		o.WantText("the result", o.Ended(id, "finished").GetResult(), fmt.Sprintf("%q", tenant))
	}
	clear(o.open)
}

// flood queues the other tenants' calls behind those of the first, and causes an incident while the limit is full.
func (o *tenantApp) flood(incident func()) {
	release := o.provider.hold()
	defer release()
	for range 200 {
		o.send("summarize", 0)
	}
	o.Until("the flood to fill the limit", soon, o.provider.isSaturated)
	for tenant := 1; tenant < outageTenants; tenant++ {
		o.send("summarize", tenant)
		o.send("Inbox.sort", tenant)
		id := o.send("draft", tenant)
		o.Until("a durable call to start its step", soon, func() bool { return o.Call(id).Held == "suspended" })
	}
	incident()
	release()
	o.finish()
}

// checkFairness allows for a few calls that had their places, but waited for a worker to start.
func (o *tenantApp) checkFairness() {
	const others = 3 * (outageTenants - 1)
	late := 0
	o.provider.locked(func() {
		for _, request := range o.provider.served[2*others:] {
			if request.tenant != "t0" {
				late++
			}
		}
	})
	if late > providerConcurrency {
		o.t.Errorf("%d of the other tenants' %d calls waited behind the flood", late, others)
	}
}

func (o *tenantApp) stallSagas(sagas int) {
	o.provider.locked(func() { o.provider.down, o.provider.throttles = true, false })
	for i := range sagas {
		o.send("fulfil", i%outageTenants)
	}
	o.Until("an alert for each saga", 3*soon, func() bool { _, jobs := o.provider.count("alert"); return jobs == sagas })
	if status := TryCLI(o.t, o.Network, o.Network.Nodes[0].Address(), "", "status"); !strings.Contains(status.Stdout, "stalled") {
		o.t.Errorf("status does not report the stalls: %+v", status)
	}
	o.provider.locked(func() { o.provider.down = false })
	o.CLI("retry", "--stalled", "--type", "ConnectionError", "--yes")
	o.finish()
	for operation, want := range map[string]int{"reserve": sagas, "alert": sagas, "charge": sagas, "release": 0} {
		if times, jobs := o.provider.count(operation); times != want || jobs != want {
			o.t.Errorf("%s ran %d times for %d sagas, want %d", operation, times, jobs, want)
		}
	}
}
