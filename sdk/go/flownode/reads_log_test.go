package flownode_test

import (
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/raftstore"
	"github.com/elasticcode/flow/raftstore/wallog"
	"github.com/elasticcode/flow/sdk/go/flow"
)

var lastIndexMetric = regexp.MustCompile(`flow_group_last_index\{.*group="(\w+)".*\} (\d+)`)

// lastIndexes returns the end of each of a server's logs.
func lastIndexes(api string) map[messages.GroupID]uint64 {
	_, metrics := get(api + "/metrics")
	indexes := map[messages.GroupID]uint64{}
	for _, m := range lastIndexMetric.FindAllStringSubmatch(metrics, -1) {
		group, _ := strconv.Atoi(m[1]) // the meta group is 0
		indexes[messages.GroupID(group)] = must(strconv.ParseUint(m[2], 10, 64))
	}
	return indexes
}

// loggedCommands returns the commands in the logs of a stopped server, by group and index.
func loggedCommands(t *testing.T, dir string) map[messages.GroupID]map[uint64][]messages.Command {
	store := must(raftstore.Open(raftstore.Config{Dir: dir, Node: "reader"},
		raftstore.Parts{KV: raftstore.NewMemory(), Logs: wallog.Logs{}, Now: time.Now, Logger: slog.New(slog.DiscardHandler)}))
	defer store.Close(t.Context())
	logs := map[messages.GroupID]map[uint64][]messages.Command{}
	for _, replica := range must(store.Groups()) {
		logs[replica.ID] = map[uint64][]messages.Command{}
		log := must(store.Salvage(replica))
		must(0, log.Entries(func(e raftstore.Entry) error {
			logs[replica.ID][e.Index] = must(messages.DecodeEntry(e.Data)).Commands
			return nil
		}))
		must(0, log.Close())
	}
	return logs
}

// isPeriodic reports whether an idle node also writes a command, as time passes.
func isPeriodic(c messages.Command) bool {
	return c.Type == messages.CommandTick || c.Type == messages.CommandClockGap
}

func TestTenThousandReadsAddNoLogEntry(t *testing.T) {
	t.Parallel()
	// The spare batches can meet the last entries of the node's start, whose number is fixed.
	const batchSize, batches, spare = 200, 50, 10
	c := serverConfig(t)
	n := start(t, c, append(handlers(), flow.HandleMethod(Total, total, flow.ReadOnly()))...)
	// In a busy process, concurrent calls would narrow the slot's window. Widening it adds many entries.
	for i := range 10 {
		must(Add.Run(t.Context(), n.Client, strconv.Itoa(i), i))
	}
	ends := []map[messages.GroupID]uint64{lastIndexes(n.Address())}
	for range batches + spare {
		concurrently(batchSize, 32, func(i int) { equal(t, must(Total.Read(t.Context(), n.Client, strconv.Itoa(i%10), none{})), i%10) })
		ends = append(ends, lastIndexes(n.Address()))
	}
	equal(t, storedCalls(n.Address()), 10)
	equal(t, n.stop(), nil)

	logs, added := loggedCommands(t, c.Data), map[int][]string{}
	if last := ends[len(ends)-1]; len(last) == 0 || len(last) != len(logs) {
		t.Fatalf("the metrics have %d of %d logs", len(last), len(logs))
	}
	for batch, end := range ends[1:] {
		for group, last := range end {
			for index := ends[batch][group] + 1; index <= last; index++ {
				if len(logs[group][index]) == 0 {
					added[batch] = append(added[batch], "an entry without commands")
				}
				for _, command := range slices.DeleteFunc(logs[group][index], isPeriodic) {
					added[batch] = append(added[batch], fmt.Sprintf("%T", must(command.Decode())))
				}
			}
		}
	}
	if len(added) > spare {
		t.Errorf("%d of %d batches added log entries: %v", len(added), batches+spare, added)
	}
}
