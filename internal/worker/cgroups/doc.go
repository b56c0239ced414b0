// Package cgroups limits the memory and the processes of each worker. Only Linux has cgroups, so other
// systems refuse any limit.
//
// It also reads the limits of the container in which the node itself runs.
package cgroups
