package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"text/tabwriter"
	"time"

	"golang.org/x/sys/unix"

	"github.com/elasticcode/flow/sim/fleet"
)

// minFleet is the smallest fleet whose tenth can still lose half of its nodes.
const minFleet = 20

// runFleet simulates a fleet and one of a tenth of its size, and compares them.
func runFleet(ctx context.Context, args []string) error {
	config := fleet.Config{CPUTime: threadCPUTime}
	f := flags("fleet", "Simulates worker nodes that come and go: 10% are replaced every minute, and half are lost once.\n"+
		"Compares the costs with those of a tenth as many nodes. The exit code is 1 if a target is missed.")
	f.IntVar(&config.Workers, "workers", fleet.MaxWorkers, "number of worker nodes")
	f.IntVar(&config.Processors, "processors", 100, "number of processors")
	f.DurationVar(&config.Duration, "for", time.Hour, "simulated time during which nodes are replaced")
	f.Uint64Var(&config.Seed, "seed", 1, "seed of all random choices")
	if err := parse(f, args, 0); err != nil {
		return err
	}
	if config.Workers < minFleet || config.Workers > fleet.MaxWorkers {
		return fmt.Errorf("--workers must be from %d to %d, got %d", minFleet, fleet.MaxWorkers, config.Workers)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var results [2]fleet.Result
	for i, workers := range []int{config.Workers / 10, config.Workers} {
		config.Workers = workers
		fmt.Fprintf(os.Stderr, "simulating %d worker nodes for %v\n", workers, config.Duration)
		var err error
		if results[i], err = fleet.Run(ctx, config); err != nil {
			return err
		}
	}
	return printFleet(results[0], results[1])
}

func printFleet(small, large fleet.Result) (missed error) {
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	row := func(name, format string, of func(fleet.Result) any) {
		fmt.Fprintf(table, "%s\t"+format+"\t"+format+"\n", name, of(small), of(large))
	}
	row("worker nodes", "%d", func(r fleet.Result) any { return r.Workers })
	row("node events (joins and departures)", "%d", func(r fleet.Result) any { return r.Events })
	row("Apply CPU per node event", "%.2f ms", func(r fleet.Result) any { return r.PerEvent(int(r.Cost.CPU.Microseconds())) / 1000 })
	row("longest Apply", "%d ms", func(r fleet.Result) any { return r.Cost.Longest.Milliseconds() })
	row("log entries per node event", "%.1f", func(r fleet.Result) any { return r.PerEvent(r.Cost.Entries) })
	row("views computed per node event", "%.1f", func(r fleet.Result) any { return r.PerEvent(r.Views) })
	row("environments built", "%d", func(r fleet.Result) any { return r.Builds })
	row("model size after the churn", "%d KiB", func(r fleet.Result) any { return r.After.ModelBytes >> 10 })
	row("calls finished", "%d", func(r fleet.Result) any { return r.Finished })
	row("attempts lost with a killed node", "%d", func(r fleet.Result) any { return r.Retried + r.Unlucky })
	row("calls that lost too many attempts", "%d", func(r fleet.Result) any { return r.Unlucky })
	fmt.Fprint(table, "\nTARGET\tVALUE\tLIMIT\tRESULT\n")
	for _, target := range fleet.Targets(small, large) {
		verdict := "met"
		if !target.Met() {
			verdict, missed = "MISSED", errors.New("the simulation did not meet a performance target")
		}
		fmt.Fprintf(table, "%s\t%.2f\t%g\t%s\n", target.Name, target.Value, target.Limit, verdict)
	}
	return errors.Join(table.Flush(), missed)
}

// threadCPUTime returns the CPU time that the calling thread has used.
func threadCPUTime() time.Duration {
	var used unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &used); err != nil {
		panic(err) // only an invalid argument can cause it
	}
	return time.Duration(used.Nano())
}
