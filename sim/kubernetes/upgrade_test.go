//go:build kubernetes

package kubernetes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func zonesOf(pods []object) string {
	var all []string
	for _, pod := range pods {
		all = append(all, zoneOf(pod.Spec.NodeName))
	}
	slices.Sort(all)
	return strings.Join(all, "")
}

func TestServersSpreadOverZonesAndUpgradeOneAtATime(t *testing.T) {
	r := newRelease(t, "restricted")
	r.upgrade(threeZones, "servers.replicasPerZone=2")
	servers := r.await("server", 6, "v1")
	if got := zonesOf(servers); got != "aabbcc" {
		t.Errorf("the servers are in the zones %s", got)
	}
	for _, pod := range servers[:3] {
		s := r.startScript(pod, pod.Spec.InitContainers[0])
		if s.awaitSuccess(); s.read("etc/flow-zone/zone") != zoneOf(pod.Spec.NodeName)+"\n" {
			t.Errorf("the server on %s has the zone %q", pod.Spec.NodeName, s.read("etc/flow-zone/zone"))
		}
	}
	data := r.data()
	r.upgrade(threeZones, "servers.replicasPerZone=2", "image.tag=v2")
	r.awaitRollout(6, "v2", data)

	r.refuses("cannot reduce the number of servers", threeZones)
	r.refuses("abandon the data in the zones b, c", "servers.zones={a,d,e}", "servers.replicasPerZone=2")
	r.refuses("abandon the data on the volumes of flow-server;", threeZones, "servers.layout=perZone")
}

func TestReleasedChartWithZonesUpgradesOneAtATime(t *testing.T) {
	// Helm 3 always applies changes on the client.
	for _, serverSide := range []string{"true", "false"} {
		t.Run("server-side="+serverSide, func(t *testing.T) {
			r := newRelease(t, "baseline")
			r.helm(append(upgradeArgs(r.releasedChart(), []string{threeZones}), "--server-side="+serverSide)...)
			r.await("server", 3, "v1")
			data := r.data()
			r.helm("upgrade", "flow", chart, "--reuse-values", "--set", "image.tag=v2")
			rollout := r.startRollout("v2")
			r.awaitRollout(3, "v2", data)
			rollout.awaitSuccess()
			r.upgrade(threeZones, "image.tag=v3")
			r.startRollout("v3")
			r.awaitRollout(3, "v3", data)
		})
	}
}

func TestRolloutStopsAtABrokenServerUntilARollback(t *testing.T) {
	r := newRelease(t, "restricted")
	r.upgrade(threeZones, "servers.layout=perZone")
	r.await("server", 3, "v1")
	data := r.data()
	r.upgrade(threeZones, "image.tag=unready")
	stuck := r.startRollout("unready")
	stuck.awaitLine("waiting for flow-server-a-0 to be ready")
	r.awaitUnready(1, "unready")
	if r.fewestReady != 2 {
		t.Errorf("%d servers stayed ready, want 2", r.fewestReady)
	}
	r.helm("rollback", "flow")
	stuck.awaitLine("waiting for the StatefulSets to be updated")
	r.startRollout("v1").awaitSuccess()
	r.awaitRollout(3, "v1", data)

	r.refuses("abandon the data")
	r.refuses("abandon the data", threeZones, "servers.layout=single")
	r.refuses("flow-server-b, flow-server-c;", "servers.zones={a,d,e}")
}

// No server becomes ready without a quorum, so the Job must not wait for the first that it restarts.
func TestRolloutRestartsAllServersIfNoneIsReady(t *testing.T) {
	r := newRelease(t, "restricted")
	r.upgrade(threeZones, "servers.layout=perZone", "image.tag=unready-1")
	r.awaitUnready(3, "unready-1")
	r.upgrade(threeZones, "image.tag=unready-2")
	r.startRollout("unready-2")
	r.awaitUnready(3, "unready-2")
}

func TestReinstallationFindsTheVolumesOfTheReleasedChart(t *testing.T) {
	r := newRelease(t, "baseline")
	r.helm(upgradeArgs(r.releasedChart(), []string{threeZones})...)
	r.await("server", 3, "v1")
	data := r.data()
	r.helm("uninstall", "flow")
	r.await("server", 0, "")
	r.refuses("abandon the data")
	r.upgrade(threeZones)
	if r.await("server", 3, "v1"); r.data() != data {
		t.Errorf("the servers had\n%s\nand now have\n%s", data, r.data())
	}
}

func TestReleasedChartWithoutZonesUpgradesAndGrowsItsVolumes(t *testing.T) {
	r := newRelease(t, "baseline")
	r.helm(upgradeArgs(r.releasedChart(), nil)...)
	r.await("server", 3, "v1")
	data := r.data()
	r.upgrade("image.tag=v2", "servers.storage=20480Mi", "pools.default.cpus=2", "pools.fresh.cpus=2")
	r.awaitRollout(3, "v2", data)
	for _, pod := range r.await("worker", 2, "v2") {
		pool := pod.Metadata.Labels["flow/pool"]
		if got, want := pod.Spec.SecurityContext.SeccompProfile.Type, map[string]string{"fresh": "RuntimeDefault"}[pool]; got != want {
			t.Errorf("pool %s has the seccomp profile %q, want %q", pool, got, want)
		}
	}
	r.refuses("cannot add servers.zones", threeZones)
	r.refuses("cannot change servers.storageClassName", "servers.storageClassName=fast")
	r.refuses("delete statefulset flow-server --cascade=orphan", "servers.storage=40Gi")

	// These are the steps in the guide.
	for _, claim := range r.list("persistentvolumeclaims") {
		r.request("PATCH", "persistentvolumeclaims/"+claim.Metadata.Name, `{"spec": {"resources": {"requests": {"storage": "40Gi"}}}}`)
	}
	r.delete("apps:statefulsets/flow-server?propagationPolicy=Orphan")
	r.until(func() error {
		if len(r.list("apps:statefulsets")) > 0 {
			return errors.New("the StatefulSet still exists")
		}
		return nil
	})
	r.upgrade("image.tag=v3", "servers.storage=40Gi")
	r.awaitRollout(3, "v3", data)
}

func TestZoneIsReplaced(t *testing.T) {
	r := newRelease(t, "restricted")
	r.upgrade(threeZones)
	servers := r.await("server", 3, "v1")
	lost := servers[slices.IndexFunc(servers, func(pod object) bool { return zoneOf(pod.Spec.NodeName) == "c" })].Metadata.Name
	r.upgrade("servers.zones={a,b,d}", "image.tag=v2")
	r.until(func() error {
		for _, pod := range r.pods("server") {
			if pod.Metadata.Name == lost && pod.Spec.Containers[0].Image == "flow:v2" {
				return nil
			}
		}
		return fmt.Errorf("the rollout has not reached %s", lost)
	})
	r.delete("persistentvolumeclaims/data-" + lost)
	r.delete("pods/" + lost)
	if got := zonesOf(r.await("server", 3, "v2")); got != "abd" || r.fewestReady < 2 {
		t.Errorf("the servers are in the zones %s, and %d stayed ready", got, r.fewestReady)
	}
}
