// Package flownode runs a Flow node inside a Go program. The node runs the program's handlers as
// goroutines, so no other program is needed.
//
//	n, err := flownode.Start(ctx, flownode.Config{Processor: "shop", Data: "./flow"},
//		flow.HandleTask(Charge, charge))
//	receipt, err := Charge.Run(ctx, n.Client, order)
//	err = n.Wait() // after ctx has ended
//
// With [Config.Data], the program is an embedded server, which has the API and the web console.
// Otherwise it is an external node of other servers.
//
// The node never exits the process or handles signals. It does not change the environment, the garbage
// collector or the default logger. An unrecoverable disk error panics.
//
// If a test binary imports this package, package flowtest needs no flow-node.
//
// The package is a separate module, because it has all dependencies of flow-node. It needs Linux or macOS.
package flownode
