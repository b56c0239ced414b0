package host

import (
	"testing"
	"testing/fstest"

	"github.com/elasticcode/flow/internal/worker/cgroups"
)

func TestANodeHasTheMemoryOfItsContainerOrMachine(t *testing.T) {
	limitedTo := func(limit string) cgroups.Container {
		return cgroups.ContainerIn(fstest.MapFS{
			"proc/self/cgroup":             {Data: []byte("0::/")},
			"proc/self/mountinfo":          {Data: []byte("30 20 0:26 / /sys/fs/cgroup ro - cgroup2 cgroup rw")},
			"sys/fs/cgroup/memory.max":     {Data: []byte(limit)},
			"sys/fs/cgroup/memory.current": {Data: []byte("1000")},
		})
	}
	machine, _ := machineMemory()
	if machine == 0 {
		t.Skip("SKIPPED: the system does not report its memory")
	}
	if total, free := memory(limitedTo("4096")); total != 4096 || free != 3096 {
		t.Errorf("in a container, %d of %d bytes are free", free, total)
	}
	for _, limit := range []string{"max", "1000000000000000000"} {
		if total, _ := memory(limitedTo(limit)); total != machine {
			t.Errorf("with the limit %s, the node has %d bytes", limit, total)
		}
	}
}
