//go:build e2e

package features

import (
	"fmt"
	"strings"
	"testing"
)

func TestHelmChartRunsTheUsersImage(t *testing.T) {
	t.Parallel()
	r := render(t, "servers.replicas=1,pools.web.maxReplicas=3,pools.web.external.image=registry.test:5000/store:1.4.0,pools.web.external.processor=store,"+
		"pools.web.external.args={--app,store},pools.web.env[0].name=PYTHONPATH,pools.web.env[0].value=testdata/external/python/lib,pools.web.env[1].name=PYTHONDONTWRITEBYTECODE,pools.web.env[1].value=yes")
	api := fmt.Sprint(loopback, ":", r.port("flow-server-0"))
	r.names = []string{"flow-api:7460", api, "flow-server-0.flow-servers:7462", fmt.Sprint(loopback, ":", r.port("flow-server-0")+2)}
	r.start("flow-server-0", r.all("StatefulSet")[0].Spec.Template.Spec)
	for range 2 { // an upgrade runs the Job again
		r.until("the setup Job to succeed", func() (string, bool) { out, err := r.run(""); return out, err == nil })
	}
	r.until("KEDA to request the first pod", func() (string, bool) {
		cpus, err := r.poll(r.all("ScaledObject")[0].Spec.Triggers[0].Metadata, api)
		return fmt.Sprint(cpus, err), cpus > 0
	})
	r.start("flow-pool-web-1", r.all("Deployment")[1].Spec.Template.Spec)
	r.until("the image's version to run a call", func() (string, bool) {
		out, err := r.run(`cd; flow-node token --data etc/flow/network --user helm | flowcli login "$FLOW_API" --with-token --authority authority.pem
			flowcli run store.exists /; flowcli -o json processor show store`)
		return out, err == nil && strings.Contains(out, `"1.4.0~`)
	})
}

func TestHelmPoolScalesByItsQueues(t *testing.T) {
	t.Parallel()
	r := render(t, "pools.mail.maxReplicas=3,pools.mail.external.image=shop:1,pools.mail.external.processor=shop,pools.mail.external.args={--celery,shop},pools.mail.external.queues={mail,sms}")
	command := strings.Join(r.all("Deployment")[1].Spec.Template.Spec.Containers[0].Command, " ")
	address := r.all("ScaledObject")[0].Spec.Triggers[0].Metadata["url"]
	if command != "flow-node worker --queues=mail,sms --celery shop" || !strings.HasSuffix(address, "?processor=shop&queue=mail%2Csms&resource=cpu") {
		t.Errorf("the pods run %q, and KEDA polls %s", command, address)
	}
}
