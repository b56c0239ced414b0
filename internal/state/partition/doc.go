// Package partition is the state machine of one partition: it accepts calls, leases
// them to slots, and gives each its one terminal state.
//
// It is pure: a command, an index and a time go in; writes to a key-value store,
// a reply and effects come out. Every replica of the partition computes the
// same. Shells read its state through the functions over kv.View (GetCall,
// ListCalls, gates.View, …), and never write it.
//
// A command is a function of the package of its subject (calls, gates, queues, …) over
// an apply.Context, in which the objects that the entry touches are loaded once, changed
// in memory and written back at its end. This package knows all subjects: it hands each
// command to its function (machine.go), does what concerns several of them (configure.go,
// remove.go, tick.go), and after each command hands credits that became free to calls that
// wait (finish.go). DESIGN.md beside this file says where things are, how the state is laid
// out in keys, and why.
package partition
