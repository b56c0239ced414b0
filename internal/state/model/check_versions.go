package model

import (
	"fmt"

	"github.com/elasticcode/flow/messages"
)

// versions checks that each version has its manifest, and that slots are on nodes with the serving code.
func (k checker) versions() error {
	manifests := 0
	for _, id := range keysBelow(k.view, []byte(versionLists)) {
		o := load(k.view, messages.Kind_KIND_PROCESSOR, id)
		if o == nil || o.Status == Deleting {
			return fmt.Errorf("versions are stored for processor %s, which does not exist", id)
		}
		s := readVersions(k.view, o)
		for _, version := range s.inUse() {
			if messages.IsVersion(version) && s.find(version) == nil {
				return fmt.Errorf("processor %s uses the unknown version %s", o.Name, version)
			}
		}
		digests := []string{s.Schedules}
		for _, node := range s.countNodes(k.view).up {
			digests = append(digests, declarationOf(node).GetSettings(), declarationOf(node).GetSchedules())
		}
		for _, digest := range digests {
			if _, ok := k.view.Get(partKey(id, digest)); digest != "" && !ok {
				return fmt.Errorf("processor %s lacks the declaration %s", o.Name, digest)
			}
		}
		for _, v := range s.Versions {
			if manifests++; storedManifest(k.view, id, v).Revision != v.Revision {
				return fmt.Errorf("version %s of processor %s lacks its manifest", v.Code.Commit, o.Name)
			}
		}
	}
	if stored := len(keysBelow(k.view, []byte(versionManifests))); stored != manifests {
		return fmt.Errorf("%d manifests are stored for %d versions", stored, manifests)
	}
	for _, o := range all(k.view, messages.Kind_KIND_DEPLOYMENT) {
		d := o.GetDeployment()
		p := load(k.view, messages.Kind_KIND_PROCESSOR, d.Processor).GetProcessor()
		e := load(k.view, messages.Kind_KIND_NODE, d.Node).GetNode().External
		if p.RunsExternally() != (e != nil) || e != nil && (e.Processor != d.Processor || e.Version != servingCode(p).Commit) {
			return fmt.Errorf("deployment %s is on a node that cannot run its code", o.Name)
		}
	}
	return nil
}
