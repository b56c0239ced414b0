package agent

import (
	"testing"
	"time"
)

func TestEachSettingForOneProcessPreventsLanes(t *testing.T) {
	for name, set := range map[string]func(*job){
		"none":       func(*job) {},
		"memory":     func(j *job) { j.limits.memory = 1 },
		"CPU":        func(j *job) { j.limits.cpu = 1 },
		"lost after": func(j *job) { j.lostAfter = time.Second },
	} {
		j := new(job)
		j.environment.Concurrency = 1
		if set(j); j.hasLanes() != (name == "none") {
			t.Errorf("%s: hasLanes is %t", name, j.hasLanes())
		}
	}
}
