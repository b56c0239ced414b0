//go:build e2e

package features

import (
	"slices"
	"testing"
)

func TestHelmChartsPodsWriteOnlyToTheirVolumes(t *testing.T) {
	t.Parallel()
	r := render(t, "servers.zones={a,b,c},servers.layout=perZone,pools.default.maxReplicas=2,pools.shop.external.image=shop:1,"+
		"pools.own.extraVolumes[0].name=big,pools.own.extraVolumes[0].emptyDir.sizeLimit=1Gi,pools.own.extraVolumeMounts[0].name=big,pools.own.extraVolumeMounts[0].mountPath=/tmp")
	seen := 0
	for _, o := range r.objects {
		pod := o.Spec.Template.Spec
		for _, c := range pod.Containers {
			seen++
			if !c.SecurityContext.ReadOnlyRoot {
				t.Errorf("%s has a writable root", o.Metadata.Name)
			}
			mounts := map[string]int{}
			for _, m := range c.Mounts {
				mounts[m.Path]++
				exists := o.Kind == "StatefulSet" && m.Name == "data"
				for _, v := range pod.Volumes {
					exists = exists || v.Name == m.Name
				}
				if !exists {
					t.Errorf("%s has no volume %s", o.Metadata.Name, m.Name)
				}
			}
			needed := []string{"/tmp", "/run/flow", "/var/lib/flow"}
			if slices.Contains(c.Command, "worker") { // an external node
				needed = needed[:1]
			} else if slices.Contains(c.Command, "python3") { // the chart's scripts write no files
				needed = nil
			}
			for _, path := range needed {
				if mounts[path] != 1 {
					t.Errorf("%s has %d mounts at %s", o.Metadata.Name, mounts[path], path)
				}
			}
		}
	}
	if seen != 9 { // three servers, three pools, and the pods setup, rollout and scale-in
		t.Errorf("the chart has %d kinds of pod", seen)
	}
}
