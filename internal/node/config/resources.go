package config

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// cudaVariable lists the GPUs that a process can use.
const cudaVariable = "CUDA_VISIBLE_DEVICES"

func (c Config) validateResources() error {
	if len(c.Resources) > 0 && c.Role == messages.RoleServer {
		return errors.New("--resource cannot be used with --role server, because a server does not run functions")
	}
	if refusal := messages.CheckResources("start node", "--resource", c.Resources); refusal != nil {
		return refusal
	}
	if offered, visible := int(c.Resources[messages.ResourceGPU]), len(c.Gpus()); visible < offered {
		return fmt.Errorf("--resource gpu=%d: the environment variable %s=%s lists too few devices (%d)", offered, cudaVariable, os.Getenv(cudaVariable), visible)
	}
	return nil
}

// Gpus returns the device ID of each unit of the resource gpu. Unit i is entry i of the node's own
// CUDA_VISIBLE_DEVICES, or device i if that variable is not set.
func (c Config) Gpus() (devices []string) {
	offered := int(c.Resources[messages.ResourceGPU])
	if visible, ok := os.LookupEnv(cudaVariable); ok {
		devices = strings.FieldsFunc(visible, func(r rune) bool { return r == ',' || r == ' ' })
		return devices[:min(len(devices), offered)]
	}
	for unit := range offered {
		devices = append(devices, strconv.Itoa(unit))
	}
	return devices
}

// ExposeUnits tells a worker that is about to start which units it has. gpus are the node's devices.
// If the node has any, a worker sees only those that it was assigned.
func ExposeUnits(env *messages.Environment, gpus []string) {
	env.UnitVariables = map[string]string{}
	for name, units := range env.Units {
		numbers := make([]string, len(units))
		for i, unit := range units {
			numbers[i] = strconv.Itoa(unit)
		}
		env.UnitVariables["FLOW_RESOURCE_"+strings.ToUpper(name)] = strings.Join(numbers, ",")
	}
	var devices []string
	for _, unit := range env.Units[messages.ResourceGPU] {
		devices = append(devices, gpus[unit])
	}
	switch {
	case env.Container != nil: // a container has only the devices that it is given, numbered from 0
		container := *env.Container
		container.GPUs = strings.Join(devices, ",")
		env.Container = &container
	case len(gpus) > 0:
		env.UnitVariables[cudaVariable] = strings.Join(devices, ",")
	}
}
