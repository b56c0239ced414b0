//go:build kubernetes

package kubernetes

import (
	"slices"
	"strings"
	"testing"
)

func TestInvalidValuesAreRejected(t *testing.T) {
	r := newRelease(t, "restricted")
	for value, reason := range map[string]string{
		"servers.storge=1Ti":     "storge",
		"secret.create=false":    "secret",
		"pools.gpu.maxReplica=9": "maxReplica",
		"joinURL=flow.test":      "/joinURL",
		"joinURL=https://flow.test,pools.gpu.restricted=true": "has no effect with joinURL",
		"servers.replicas=three":                              "/servers/replicas",
		"servers.storage=20GB":                                "/servers/storage",
		"pools.gpu.cpus=0.5":                                  "/pools/gpu/cpus",
		"pools.gpu.stopGraceSeconds=3601":                     "/pools/gpu/stopGraceSeconds",
		"servers.partitions=65":                               "65 (limit 64)",
		"servers.partitionReplicas=4":                         "/servers/partitionReplicas",
		"servers.storage=0":                                   "positive size",
		"hosts={flow.test:7460}":                              "/hosts/0",
		"pools.gpu.cpus=5000":                                 "5000 (limit 4096)",
		"pools.gpu.resources.GPU=1":                           "lowercase letters",
		"pools.gpu.limits.memory=1Gi":                         "below the pod's request (4096Mi)",
		"helpers.resources.limits.cpu=10m":                    "below the pod's request (50m)",
		"pools.gpu.resources.gpu=0":                           "at least 1",
		"pools.gpu.resources.cpu=1":                           "reserved",
		"servers.zones={a,a}":                                 "/servers/zones",
		"pools.gpu.minReplicas=3,pools.gpu.maxReplicas=2":     "above maxReplicas",
		"servers.serviceAccount.annotations.role=x":           "requires servers.serviceAccount.create",
		"pools.gpu.podLabels.flow/pool=x":                     "cannot set flow/pool",
		"servers.layout=perZone,servers.zones={EU_1}":         "cannot be part of a StatefulSet's name",
		"pools." + strings.Repeat("p", 45) + ".maxReplicas=1": "55 characters (limit 54)",
	} {
		if out, err := r.tryHelm("template", "flow", chart, "--set", value); err == nil || !strings.Contains(out, reason) {
			t.Errorf("with %s, want an error about %q, got %v: %.300s", value, reason, err, out)
		}
	}
}

func TestLongestReleaseNameStartsItsPods(t *testing.T) {
	r := newRelease(t, "restricted")
	longest := strings.Repeat("n", 45)
	for name, reason := range map[string]string{longest + "n": "53 characters (limit 52)", "1st": "must start with a letter"} {
		if out, err := r.tryHelm("install", name, chart); err == nil || !strings.Contains(out, reason) {
			t.Errorf("with the name %s, want an error about %q, got %v: %s", name, reason, err, out)
		}
	}
	r.helm("install", longest, chart, "--set", threeZones+",serviceMonitor.enabled=true")
	r.await("server", 3, "latest")
	r.await("worker", 1, "latest")
	r.await("setup", 1, "latest")
}

func TestPodsGetTheirAccountsAnnotationsAndVolumes(t *testing.T) {
	r := newRelease(t, "restricted")
	values := []string{"service.annotations.team=ml", "serviceMonitor.enabled=true", "serviceMonitor.labels.release=prometheus"}
	for _, key := range []string{"servers", "pools.default"} {
		for _, value := range []string{"serviceAccount.create=true", "serviceAccount.annotations.role=" + key, "podAnnotations.team=ml", "podLabels.tier=batch",
			"extraVolumes[0].name=models", "extraVolumes[0].configMap.name=models", "extraVolumeMounts[0].name=models", "extraVolumeMounts[0].mountPath=/models"} {
			values = append(values, key+"."+value)
		}
	}
	r.upgrade(values...)
	for key, pod := range map[string]object{"servers": r.await("server", 3, "v1")[0], "pools.default": r.await("worker", 1, "v1")[0]} {
		account := r.request("GET", "serviceaccounts/"+pod.Spec.ServiceAccountName, "")
		mounted := slices.Contains(pod.Spec.Containers[0].VolumeMounts, struct{ Name, MountPath string }{"models", "/models"})
		if account.Metadata.Annotations["role"] != key || pod.Metadata.Annotations["team"] != "ml" || pod.Metadata.Labels["tier"] != "batch" || !mounted {
			t.Errorf("%s has the pod %+v and the account %+v", key, pod, account)
		}
	}
	if service := r.request("GET", "services/flow-api", ""); service.Metadata.Annotations["team"] != "ml" {
		t.Errorf("the Service is %+v", service)
	}
	if monitors := r.list("monitoring.coreos.com:servicemonitors?labelSelector=release%3Dprometheus"); len(monitors) != 1 {
		t.Errorf("Prometheus would find %d ServiceMonitors", len(monitors))
	}
	r.refuses("--set-file authority=", values...) // only the first installation can lack it
}

func TestReleaseThatJoinsByURLRunsOnlyItsPools(t *testing.T) {
	r := newRelease(t, "restricted")
	r.upgrade("joinURL=https://flow.test/flow")
	r.await("worker", 1, "v1")
	if sets := r.list("apps:statefulsets"); len(sets) > 0 {
		t.Errorf("the release has servers: %+v", sets)
	}
	r.upgrade()
	r.await("server", 3, "v1")
	r.refuses("cannot set joinURL", "joinURL=https://flow.test/flow")
}

func TestEveryPodHasRequestsAndAPriorityClass(t *testing.T) {
	r := newRelease(t, "restricted")
	out, err := r.tryHelm("template", "flow", chart, "--set-json", "image.tag=20300101", "--set", threeZones+",servers.layout=perZone,secrets.create=false,keda.unsafeSsl=false,pools.default.maxReplicas=3,priorityClassName=usual,servers.priorityClassName=high")
	r.must(err)
	pods := slices.DeleteFunc(strings.Split(out, "\n---"), func(o string) bool { return !strings.Contains(o, " containers:") })
	if len(pods) != 7 {
		t.Errorf("got %d pod templates, want three servers, a pool, two Jobs and scale-in", len(pods))
	}
	for _, pod := range pods {
		want := []string{"requests", `"flow:20300101"`, `priorityClassName: "usual"`}
		if strings.Contains(pod, "kind: StatefulSet") {
			want = append(want[:2], `priorityClassName: "high"`, `.svc"`)
		}
		for _, text := range want {
			if !strings.Contains(pod, text) {
				t.Errorf("%s is missing from %s", text, pod)
			}
		}
	}
}

func TestUpgradeKeepsAQuorumUnlessThatIsOverridden(t *testing.T) {
	r := newRelease(t, "restricted")
	r.upgrade()
	r.refuses("only 1 of the 3 servers", "servers.replicas=1")
	r.upgrade("servers.replicas=2")
	r.refuses("only 1 of the 2 servers", "servers.replicas=1")
	r.upgrade("servers.replicas=1", "servers.allowQuorumLoss=true")
	r.upgrade()
}
