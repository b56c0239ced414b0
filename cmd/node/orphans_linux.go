package main

import (
	"os"
	"os/signal"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// Only a lock during initialization guarantees that main runs on the first thread.
func init() {
	if os.Getpid() == 1 {
		runtime.LockOSThread()
	}
}

// reapingOrphans returns the result of run. In process 1, it meanwhile reaps the orphans that the process
// inherits, such as those of "docker exec". It must be called by main.
//
// The kernel makes an orphan a child of the first thread, and the node starts its own children from other
// threads. With __WNOTHREAD, wait4(2) therefore takes no exit status that the node waits for.
func reapingOrphans(run func() int) int {
	if os.Getpid() != 1 {
		return run()
	}
	exits, code := make(chan os.Signal, 1), make(chan int)
	signal.Notify(exits, syscall.SIGCHLD)
	go func() { code <- run() }()
	for {
		if pid, _ := unix.Wait4(-1, nil, unix.WNOHANG|unix.WNOTHREAD, nil); pid > 0 {
			continue
		}
		select {
		case <-exits:
		case c := <-code:
			return c
		}
	}
}
