// Package agent contains the actors that run calls on a node. The agent builds environments and
// supervises one slot for each slot that the model placed on the node. A slot grants credits to its
// partition, passes calls to its worker and proposes their outcomes. An owner supervises one worker
// process. A scheduler shares the node's CPUs and memory among the slots.
//
// Three kinds of actors are made of two parts. A granter obtains leases from a partition, and an
// executor runs leases on a worker. A slot has both. A wideSlot has only a granter, and passes each
// lease to a lane, which has only an executor.
package agent
