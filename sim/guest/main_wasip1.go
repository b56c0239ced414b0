// Command guest is what runs inside one instance of the simulated world: a
// node, or the clients of the network. The host says which, in the environment.
package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/node"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/internal/node/shutdown"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/sim/twin"
)

func main() {
	var err error
	switch role := os.Getenv("SIM_ROLE"); role {
	case "node":
		err = runNode()
	case "clients":
		err = runClients()
	default:
		err = fmt.Errorf("invalid SIM_ROLE %q: expected node or clients", role)
	}
	if err != nil {
		twin.Fail(err)
	}
}

// basePort is the base port of every node: each has a machine to itself.
const basePort = 7460

func runNode() error {
	if os.Getenv("SIM_SUCCESSOR") != "" {
		return runSuccessor()
	}
	if os.Getenv("SIM_SECRET") != "" {
		if err := writeSecret(); err != nil {
			return err
		}
	}
	ip := twin.Own().String()
	level := slog.LevelError + 4
	if text := os.Getenv("SIM_LOG"); text != "" {
		if err := level.UnmarshalText([]byte(text)); err != nil {
			return err
		}
	}
	var grace time.Duration
	if os.Getenv("SIM_GRACE") != "" {
		grace = time.Duration(number("SIM_GRACE"))
	}
	var spreadDelay time.Duration
	if os.Getenv("SIM_ZONE") != "" {
		spreadDelay = 2 * time.Second // replicas and leaders then move within a run
	}
	var scrubDelay time.Duration
	if os.Getenv("SIM_SCRUB") != "" {
		scrubDelay = time.Duration(number("SIM_SCRUB"))
	}
	var expect int
	if os.Getenv("SIM_EXPECT") != "" {
		expect = int(number("SIM_EXPECT"))
	}
	var access string
	if twin.OwnFlow().Visitors > 0 {
		access = model.Closed
	}
	n, err := node.New(config.Config{
		Zone: os.Getenv("SIM_ZONE"), SpreadDelay: spreadDelay, ScrubDelay: scrubDelay, External: externalCode(),
		Data: "/data", Runtime: "/run", Name: os.Getenv("SIM_NAME"), Role: os.Getenv("SIM_NODE_ROLE"), Grace: grace,
		Bind: ip, Advertise: ip, Port: basePort, Insecure: true, Access: access, Join: words("SIM_JOIN"), Expect: expect, Partitions: twin.OwnFlow().Shards, Restored: os.Getenv("SIM_RESTORED") != "",
		FeatureLevel: os.Getenv("SIM_FEATURES"), CPUs: int(number("SIM_CPUS")), Snapshot: number("SIM_SNAPSHOT"), Watchdog: []string{"none"}, Announce: os.Stderr,
		Logger: slog.New(repairs{denials{slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})}}),
	})
	if err != nil {
		return err
	}
	twin.Note("cpus " + os.Getenv("SIM_CPUS"))
	if shared := twin.OwnFlow().SharedCalls(); shared > 0 {
		twin.Note(fmt.Sprint("shared ", shared))
	}
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	go obey(ctx, stop)
	if err = n.Run(ctx); errors.Is(err, shutdown.ErrRestart) {
		twin.Note("restarts") // the host starts a new instance
		return nil
	}
	return err
}

// obey carries out the operator's orders, one after the other.
func obey(ctx context.Context, stop func()) {
	for order := range twin.Orders() {
		switch order {
		case "stop":
			stop()
		case "repair":
			_, _, _ = repair.Submit("/data", "") // the operator tries again
		case "transfer":
			twin.Transfer(ctx)
		}
	}
}

func words(name string) []string { return strings.Fields(os.Getenv(name)) }
