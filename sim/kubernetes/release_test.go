//go:build kubernetes

package kubernetes

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

const (
	chart = "../../deploy/helm/flow"
	// releasedCommit has version 0.1.0 of the chart. The tests need its layout, with one StatefulSet
	// for each zone, so it does not follow the last release.
	releasedCommit = "4327f9fa"
	threeZones     = "servers.zones={a,b,c}"
)

// object has the fields that the tests use, of any kind of object.
type object struct {
	Metadata struct {
		Name, UID, DeletionTimestamp string
		Labels, Annotations          map[string]string
	}
	Data map[string]string
	Spec struct {
		NodeName, ServiceAccountName, VolumeName string
		SecurityContext                          struct{ SeccompProfile struct{ Type string } }
		InitContainers, Containers               []container
		Volumes                                  []struct {
			Name                  string
			ConfigMap             struct{ Name string }
			PersistentVolumeClaim struct{ ClaimName string }
		}
	}
	Status struct{ Phase, Token string }
}

type container struct {
	Image        string
	Command      []string
	VolumeMounts []struct{ Name, MountPath string }
	Env          []struct {
		Name, Value string
		ValueFrom   struct{ FieldRef struct{ FieldPath string } }
	}
}

func (o object) isReady() bool {
	return o.Status.Phase == "Running" && o.Metadata.DeletionTimestamp == ""
}

// release is the Helm release "flow" in a namespace of its own.
type release struct {
	*testing.T
	namespace, home string
	// podIP is the address of every pod. Nothing connects to the default, which is reserved for
	// documentation. It is not a loopback address, because an EndpointSlice cannot have those.
	podIP string
	// fewestReady is the lowest number of ready servers since the last call of helm.
	fewestReady int
}

var namespaces atomic.Int32

// newRelease creates a namespace that enforces a Pod Security profile.
func newRelease(t *testing.T, profile string) *release {
	t.Parallel()
	r := &release{T: t, namespace: fmt.Sprint("test-", namespaces.Add(1)), home: t.TempDir(), podIP: "192.0.2.1"}
	r.must(plane.request("POST", "/api/v1/namespaces", fmt.Sprintf(`{"metadata": {"name": %q, "labels": {"pod-security.kubernetes.io/enforce": %q}}}`, r.namespace, profile), nil))
	return r
}

func (r *release) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// path returns the path of a resource in the namespace. The resource may start with its API group.
func (r *release) path(resource string) string {
	if group, rest, ok := strings.Cut(resource, ":"); ok {
		return "/apis/" + group + "/v1/namespaces/" + r.namespace + "/" + rest
	}
	return "/api/v1/namespaces/" + r.namespace + "/" + resource
}

func (r *release) request(method, resource, body string) (result object) {
	r.Helper()
	r.must(plane.request(method, r.path(resource), body, &result))
	return result
}

func (r *release) delete(resource string) {
	r.Helper()
	r.must(plane.request("DELETE", r.path(resource), "", nil))
}

func (r *release) list(resource string) []object {
	r.Helper()
	var list struct{ Items []object }
	r.must(plane.request("GET", r.path(resource), "", &list))
	return list.Items
}

func (r *release) pods(component string) []object {
	return r.list("pods?labelSelector=app.kubernetes.io/component%3D" + component)
}

func (r *release) tryHelm(args ...string) (string, error) {
	r.fewestReady = 1 << 30
	cmd := exec.CommandContext(r.Context(), programs+"helm", append(args, "--kubeconfig", plane.path("kubeconfig"), "--namespace", r.namespace)...)
	cmd.Env = []string{"HOME=" + r.home}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (r *release) helm(args ...string) {
	r.Helper()
	if out, err := r.tryHelm(args...); err != nil || strings.Contains(out, "would violate") {
		r.Fatalf("helm %v: %v\n%s", args, err, out)
	}
}

func upgradeArgs(chart string, values []string) []string {
	return []string{"upgrade", "--install", "flow", chart, "--set", strings.Join(append([]string{"image.tag=v1"}, values...), ",")}
}

// upgrade installs or upgrades the release. The image's tag is v1 unless the values set it.
func (r *release) upgrade(values ...string) {
	r.Helper()
	r.helm(upgradeArgs(chart, values)...)
}

// refuses checks that the chart itself rejects an upgrade, before anything has changed.
func (r *release) refuses(reason string, values ...string) {
	r.Helper()
	if out, err := r.tryHelm(upgradeArgs(chart, values)...); err == nil || !strings.Contains(out, "execution error") || !strings.Contains(out, reason) {
		r.Errorf("with %v, want an error about %q, got %v: %s", values, reason, err, out)
	}
}

// releasedChart returns the directory of the chart at releasedCommit.
func (r *release) releasedChart() string {
	dir := r.TempDir()
	if out, err := exec.Command("sh", "-ec", `git -C ../.. archive -o "$1/chart.tar" "$0:deploy/helm/flow"; tar -xf "$1/chart.tar" -C "$1"; rm "$1/chart.tar"`, releasedCommit, dir).CombinedOutput(); err != nil {
		r.Fatalf("cannot read the released chart, which needs the full history (git fetch --unshallow): %v: %s", err, out)
	}
	return dir
}

// until runs the kubelets and the storage provisioner until check succeeds.
func (r *release) until(check func() error) {
	r.Helper()
	r.must(poll(func() error {
		r.provisionVolumes()
		r.runKubelets()
		return check()
	}))
}

// runKubelets completes deletions and makes pods ready, unless their tag starts with "unready". It
// ignores errors, because the pod may have been replaced meanwhile, and the next call tries again.
func (r *release) runKubelets() {
	ready := 0
	for _, pod := range r.list("pods") {
		path, uid := r.path("pods/"+pod.Metadata.Name), pod.Metadata.UID
		switch {
		case pod.Metadata.DeletionTimestamp != "":
			_ = plane.request("DELETE", path, fmt.Sprintf(`{"gracePeriodSeconds": 0, "preconditions": {"uid": %q}}`, uid), nil)
		case pod.isReady():
			if pod.Metadata.Labels["app.kubernetes.io/component"] == "server" {
				ready++
			}
		case pod.Spec.NodeName != "" && !strings.HasPrefix(pod.Spec.Containers[0].Image, "flow:unready"):
			_ = plane.request("PATCH", path+"/status", fmt.Sprintf(`{"metadata": {"uid": %q}, "status": {"phase": "Running",
				"podIP": %[2]q, "podIPs": [{"ip": %[2]q}], "conditions": [{"type": "Ready", "status": "True"}]}}`, uid, r.podIP), nil)
		}
	}
	r.fewestReady = min(r.fewestReady, ready)
}

// zoneOf returns the zone of a machine.
func zoneOf(node string) string { return node[:1] }

// provisionVolumes creates a volume for each new claim, in the zone that the scheduler has chosen.
func (r *release) provisionVolumes() {
	for _, claim := range r.list("persistentvolumeclaims") {
		if node := claim.Metadata.Annotations["volume.kubernetes.io/selected-node"]; node != "" && claim.Spec.VolumeName == "" {
			// The request fails if an earlier call has created the volume.
			_ = plane.request("POST", "/api/v1/persistentvolumes", fmt.Sprintf(`{"metadata": {"name": %[1]q}, "spec": {
				"storageClassName": "zonal", "capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"], "csi": {"driver": "test", "volumeHandle": %[1]q},
				"claimRef": {"namespace": %[2]q, "name": %[3]q, "uid": %[1]q},
				"nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "topology.kubernetes.io/zone", "operator": "In", "values": [%[4]q]}]}]}}}}`,
				claim.Metadata.UID, r.namespace, claim.Metadata.Name, zoneOf(node)), nil)
		}
	}
}

// await waits until a component has exactly count pods, which are ready and have an image tag.
func (r *release) await(component string, count int, tag string) (pods []object) {
	r.Helper()
	r.until(func() error {
		pods = r.pods(component)
		if len(pods) != count || slices.ContainsFunc(pods, func(p object) bool { return !p.isReady() || p.Spec.Containers[0].Image != "flow:"+tag }) {
			return fmt.Errorf("want %d ready pods of %s with the tag %s, got %+v", count, component, tag, pods)
		}
		return nil
	})
	return pods
}

// awaitUnready waits until count servers have a tag with which they never become ready.
func (r *release) awaitUnready(count int, tag string) {
	r.Helper()
	r.until(func() error {
		if pods := slices.DeleteFunc(r.pods("server"), func(p object) bool { return p.Spec.Containers[0].Image != "flow:"+tag }); len(pods) != count {
			return fmt.Errorf("%d servers have the tag %s, want %d", len(pods), tag, count)
		}
		return nil
	})
}

// data describes what an upgrade must keep: each server's name, zone and volume, and the secrets.
func (r *release) data() string {
	var lines []string
	for _, pod := range r.pods("server") {
		for _, volume := range pod.Spec.Volumes {
			if name := volume.PersistentVolumeClaim.ClaimName; name != "" {
				lines = append(lines, fmt.Sprintln(pod.Metadata.Name, zoneOf(pod.Spec.NodeName), r.request("GET", "persistentvolumeclaims/"+name, "").Spec.VolumeName))
			}
		}
	}
	return fmt.Sprint(lines, r.request("GET", "secrets/flow-network", "").Data, r.request("GET", "secrets/flow-join-default", "").Data)
}

// awaitRollout waits until all servers run a tag. At most one may be down, and all keep their data.
func (r *release) awaitRollout(count int, tag, data string) {
	r.Helper()
	if r.await("server", count, tag); r.fewestReady < count-1 {
		r.Errorf("only %d of %d servers were ready during the upgrade to %s", r.fewestReady, count, tag)
	}
	if got := r.data(); got != data {
		r.Errorf("the servers had\n%s\nand now have\n%s", data, got)
	}
}
