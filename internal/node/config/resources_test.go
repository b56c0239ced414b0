package config

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

func TestGPUsFollowTheNodesOwnVariable(t *testing.T) {
	c := Config{Resources: map[string]uint32{"gpu": 2}}
	t.Setenv(cudaVariable, "3,GPU-b,7")
	if got := fmt.Sprint(c.Gpus(), c.validateResources()); got != "[3 GPU-b] <nil>" {
		t.Errorf("got %s", got)
	}
	t.Setenv(cudaVariable, "3")
	if err := c.validateResources(); err == nil || !strings.Contains(err.Error(), "too few devices") {
		t.Errorf("with one visible device: %v", err)
	}
	if err := os.Unsetenv(cudaVariable); err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(c.Gpus()); got != "[0 1]" {
		t.Errorf("without the variable: %s", got)
	}
	if c.Role = messages.RoleServer; c.validateResources() == nil {
		t.Error("a server can offer resources")
	}
}

func TestWorkersSeeOnlyTheirUnits(t *testing.T) {
	gpus, units, shared := []string{"3", "5", "7"}, map[string][]int{"gpu": {0, 2}, "seat": {1}}, &messages.Container{}
	for want, test := range map[string]struct {
		env  messages.Environment
		gpus []string
	}{
		"map[CUDA_VISIBLE_DEVICES:3,7 FLOW_RESOURCE_GPU:0,2 FLOW_RESOURCE_SEAT:1]": {messages.Environment{Units: units}, gpus},
		"map[FLOW_RESOURCE_GPU:0,2 FLOW_RESOURCE_SEAT:1][3 7]":                     {messages.Environment{Units: units, Container: shared}, gpus},
		"map[CUDA_VISIBLE_DEVICES:]":                                               {gpus: gpus},
		"map[]":                                                                    {},
	} {
		ExposeUnits(&test.env, test.gpus)
		got := fmt.Sprint(test.env.UnitVariables)
		if c := test.env.Container; c != nil {
			got += "[" + strings.ReplaceAll(c.GPUs, ",", " ") + "]"
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if shared.GPUs != "" {
		t.Error("one worker's devices were stored in the container that all workers share")
	}
}
