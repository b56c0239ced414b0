//go:build kubernetes

package kubernetes

import "testing"

func TestExternalPoolStartsItsImageAndKeepsItsProcessor(t *testing.T) {
	r := newRelease(t, "restricted")
	const image = "pools.default.external.image=flow:v7"
	r.upgrade(image, "pools.default.external.runAsUser=1000", "pools.default.external.envFrom[0].secretRef.name=shop")
	r.await("worker", 1, "v7")
	r.refuses("already registered", image, "pools.default.external.processor=other")
	r.refuses("has no scheduler", image, "pools.default.restricted=true")
}
