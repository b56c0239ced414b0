//go:build e2e

package chaos

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
)

// This file has the incidents of TestRunbooksWorkAsWritten that nodes or other systems cause.

func nothingIsWrong(o *operator) {
	o.start(1)
	o.watch("doctor", "failed calls | fine")
}

func nodeIsDown(o *operator) {
	o.start(3)
	o.Network.Nodes[2].Kill()
	o.watch("network", "| down |")
	StartNodes(o.T, o.Network.Nodes[2])
	o.AwaitReady()
}

func identityIsDamaged(o *operator) {
	o.start(3)
	n := o.Network.Nodes[2]
	n.Kill()
	o.Must(os.WriteFile(filepath.Join(n.Data, "identity"), []byte("damaged"), 0o600))
	StartNodes(o.T, n)
	o.watch("doctor", "flow-node repair")
	o.fill("/var/lib/flow", n.Data)
	o.through("repair --data")
	o.Until("the repair", Soon, func() bool {
		log, _ := os.ReadFile(n.LogFile())
		return strings.Contains(string(log), "repair_completed")
	})
	o.AwaitReady()
	for _, command := range []string{"repair", "repair --join", "doctor"} {
		o.omit(command, "it belongs to the reference after the steps")
	}
}

func blobIsLost(o *operator) {
	o.deploy("etl")
	o.CLI("socket", "pause", "etl.size")
	file := o.write("copy", strings.Repeat("x", 1<<20))
	id := o.Submit("etl.size", "["+typeIn(o.T, o.Network, "flowcli blob put - < "+file)+"]")
	held, _ := filepath.Glob(filepath.Join(o.Network.Nodes[0].Data, "blobs", "*", "*"))
	for _, path := range held {
		o.Must(os.RemoveAll(path))
	}
	o.CLI("socket", "resume", "etl.size")
	o.WantText("the error", o.Ended(id, "failed").Error.Type, "value_lost")
	o.watch("doctor", "blob_lost")
	o.fill("FILE", file)
	o.through("redrive")
	o.finishes(o.calls("etl.size")[0], "1048576")
}

func gitHostIsDown(o *operator) {
	o.deploy("etl")
	order := o.awaiting("etl.order")
	o.release("new")
	git := filepath.Join(strings.TrimPrefix(o.Repository, "file://"), ".git")
	o.Must(os.Rename(git, o.file("git")))
	o.omit("doctor", "this node has built its commits")
	o.through("rollback")
	o.WantResult("etl.price", "", `"old"`)
	o.Must(os.Rename(o.file("git"), git))
	o.push("newer")
	o.through("spawn")
	o.WantResult("etl.price", "", `"newer"`)
	o.fill("ID", order)
	o.through("resume")
	o.CLI("approve", order, "paid")
	o.finishes(order, `["old","old"]`)
}

func sinkFails(o *operator) {
	o.deploy("etl")
	o.Must(os.Mkdir(o.file("results"), 0o755))
	obstacle := o.write("results/etl.send", "")
	o.CLI("add", "sink", "results", "--to", o.file("results"))
	id := o.Run("etl.send", "1", "finished").Id
	o.fill("NAME", "results")
	o.omit("explain source", "it needs a broker")
	o.watch("explain sink", "not a directory")
	o.Must(os.Remove(obstacle))
	o.Until("the sink to catch up", Soon, func() bool { return strings.Contains(typeIn(o.T, o.Network, "cat '"+obstacle+"'/* || true"), id) })
}

func backupIsBehind(o *operator) {
	store := newBackupStore(o.T)
	o.start(1)
	l := fromShared(o.Lab)
	store.setUp(l)
	store.SetOverride(s3test.Down)
	o.CLI("add", "queue", "-n", "late")
	o.watch("doctor", "Service Unavailable")
	store.SetOverride(nil)
	l.backedUp()
	o.fill("key.txt", store.keyFile)
	o.fill("flowcli", store.command("flowcli"))
	o.through("backup verify")
}
