//go:build e2e

package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/elasticcode/flow/internal/blob/s3store/s3test"
	"github.com/elasticcode/flow/messages"
)

const statefulFunctions = `
from elasticcode import Socket, actor, durable, event

@actor
class Counter:
    count = 0

    def add(self, n):
        self.count += n
        return self.count

@durable
async def order(name):
    before = await Socket("stateful.Counter.add").submit(name, 1)
    return [before, await event("approved")]
`

// backupStore is a loopback S3 server with a key pair.
type backupStore struct {
	*s3test.Server
	recipient, keyFile string
}

func newBackupStore(t *testing.T) *backupStore {
	key, err := age.GenerateHybridIdentity() // the tests of package node use classic keys
	succeeds(t, err)
	s := &backupStore{s3test.Start(), key.Recipient().String(), filepath.Join(t.TempDir(), "key.txt")}
	t.Cleanup(s.Close)
	succeeds(t, os.WriteFile(s.keyFile, []byte("# a comment\n"+key.String()+"\n"), 0o600))
	return s
}

// command makes s3://bucket refer to the store in a shell command. Without these variables, the AWS SDK
// would contact its default endpoints.
func (s *backupStore) command(text string) string {
	return "env " + strings.Join(s.Environment(), " ") + " " + text
}

// steps returns the commands of a runbook, for a node with the given data directory.
func (s *backupStore) steps(t *testing.T, section, data string) []string {
	keys := filepath.Join(t.TempDir(), "credentials.json")
	succeeds(t, os.WriteFile(keys, fmt.Appendf(nil, `{"AccessKeyId": %q, "SecretAccessKey": %q}`, s3test.AccessKey, s3test.SecretKey), 0o600))
	steps := runbook(t, section, "credentials.json", keys, "key.txt", s.keyFile, "age1...", s.recipient, "/var/lib/flow", data,
		"--backup-to s3://bucket/flow", "--backup-to '"+s.Address("flow")+"'")
	for i := range steps {
		steps[i] = s.command(steps[i])
	}
	return steps
}

// setUp follows the runbook, except for creating the key.
func (s *backupStore) setUp(l *lab) {
	steps := s.steps(l.t, "backup.md#Back up continuously to S3", "")
	typeAll(l.t, l.w, steps[1:3])
	l.backedUp()
	hasWords(l.t, typeAll(l.t, l.w, steps[3:]), "s behind")
}

func (l *lab) backup() *messages.BackupStatus {
	info, _ := l.c.Network(l.t.Context()) // callers poll
	return info.GetBackup()
}

// backedUp waits until the backup's reported position has passed the current time.
func (l *lab) backedUp() {
	l.t.Helper()
	now := time.Now().UnixMicro()
	l.until("the backup to catch up", 3*soon, func() bool { s := l.backup(); return s.GetPosition() >= now && s.State == messages.BackupCurrent })
}

// otherRegion returns a network whose only node has not started.
func otherRegion(t *testing.T, l *lab) *Network {
	w, err := New(l.w.Bin, t.TempDir(), 1, "--cpus", "8")
	succeeds(t, err)
	return w
}

func (l *lab) movedTo(w *Network) *lab {
	launch(l.t, w, w.Nodes[0])
	awaitReady(l.t, w, 0)
	return &lab{l.t, w, l.repository, newClient(l.t, w)}
}

func TestRestoreFromS3HasEverythingBeforeTheReportedPosition(t *testing.T) {
	store := newBackupStore(t)
	l := newLab(t, 3, "--cpus", "4")
	quickstart(t, l.w, l.repository)
	l.deployBlobs()
	l.cli("spawn", "-g", l.code("stateful.py", statefulFunctions), "-m", "stateful", "-w", "1")
	ledger, _ := driven(t, l.w, 4)
	blobs, filled := &blobLedger{inputs: map[string][]byte{}}, make(chan struct{})
	filling, stop := context.WithCancel(t.Context())
	go func() { defer close(filled); blobs.fill(filling, l.c) }()
	defer func() { stop(); <-filled }()
	l.until("blobs for the base backup", 3*soon, func() bool { return blobs.size() > 2 })
	store.setUp(l)

	l.gives("stateful.Counter.add", `["a", 40]`, "40")
	order := l.submit("stateful.order", `["a"]`)
	l.until("the durable function's first step", 3*soon, func() bool { return strings.Contains(l.cli("actor", "show", "stateful.Counter", "a"), "41") })
	calls, files, longest := ledger.Len(), blobs.size(), int64(0)
	more := 200
	if !testing.Short() {
		more = 2000
		l.killLeader(uint32(messages.Meta))
		l.backedUp()
	}
	l.until("more calls", 10*soon, func() bool {
		longest = max(longest, l.backup().GetLag())
		return ledger.Len() > calls+more && blobs.size() > files+more/40
	})

	other := otherRegion(t, l)
	known := ledger.At(other)
	known.errs = nil // calls can time out during the failover
	blobs.mu.Lock()
	knownBlobs := &blobLedger{inputs: maps.Clone(blobs.inputs)}
	blobs.mu.Unlock()
	l.backedUp()
	last := l.backup()
	if last.GetGapFrom() > 0 {
		t.Errorf("the backup has a gap: %v", last)
	}
	for _, n := range l.w.Nodes {
		n.Kill()
	}
	t.Logf("lag: at most %d ms under load, and %v when the servers were killed", longest, time.Since(time.UnixMicro(last.GetPosition())).Round(time.Millisecond))
	stop()
	for _, n := range l.w.Nodes {
		succeeds(t, n.Wipe())
	}

	hasWords(t, typeIn(t, other, store.command("flowcli backup verify s3://bucket/flow --identity "+store.keyFile)), "is valid")
	steps := store.steps(t, "backup.md#Restore without a standby", other.Nodes[0].Data)
	typeIn(t, other, steps[0])
	changes := store.Changes()
	l = l.movedTo(other)
	succeeds(t, known.Check(t.Context(), "TEXT:"))
	if s := l.backup(); s.GetState() != messages.BackupHeld || store.Changes() != changes {
		t.Errorf("the paused network made %d changes in the bucket, and reports %v", store.Changes()-changes, s)
	}
	l.cli("network", "resume")
	knownBlobs.check(l)
	l.cli("workflow", "answer", order, "approved", "true")
	if got := l.ended(order, "finished").GetResult(); strings.ReplaceAll(got, " ", "") != "[41,true]" {
		t.Errorf("the durable function returned %s", got)
	}
	l.gives("stateful.Counter.add", `["a", 1]`, "42")

	l.backedUp()
	var verified struct {
		Network string `json:"network_id"`
	}
	succeeds(t, json.Unmarshal([]byte(typeIn(t, other, store.command("flowcli -o json backup verify s3://bucket/flow --identity "+store.keyFile))), &verified))
	if info, err := l.c.Network(t.Context()); verified.Network != info.GetNetworkId() {
		t.Errorf("the address selects network %s instead of its successor %s: %v", verified.Network, info.GetNetworkId(), err)
	}
	t.Logf("checked %d calls", known.Len())
}

func TestOldPrimaryPausesAfterAStandbyIsPromoted(t *testing.T) {
	store := newBackupStore(t)
	l := newLab(t, 1)
	quickstart(t, l.w, l.repository)
	store.setUp(l)
	other := otherRegion(t, l)
	data, log := other.Nodes[0].Data, filepath.Join(t.TempDir(), "standby.log")
	standby := shellAt(t.Context(), other, "exec "+store.steps(t, "backup.md#Run a standby", data)[0]+" >"+log+" 2>&1")
	succeeds(t, standby.Start())
	defer func() { standby.Process.Kill(); standby.Wait() }()
	standbySays := func(text string) {
		t.Helper()
		l.until("the standby to say "+text, 3*soon, func() bool { out, _ := os.ReadFile(log); return strings.Contains(string(out), text) })
	}
	standbySays("up to date")
	promote := store.steps(t, "backup.md#Promote the standby", data)[1]
	hasWords(t, typeIn(t, other, "! "+promote), "still running")
	hasWords(t, typeIn(t, other, "! node --runtime "+t.TempDir()+" --port "+fmt.Sprint(other.Nodes[0].Port)+" --data "+data), "has not been promoted")

	store.SetOverride(s3test.Down)
	l.until("the backup to fail", 3*soon, func() bool { return l.backup().GetState() == messages.BackupFailing })
	hasWords(t, l.cli("run", doSomething, "during"), "TEXT:during")
	hasWords(t, try(t, l.w, l.w.Nodes[0].Address(), "", "doctor").Stdout, "the request to the bucket failed")
	standbySays("retrying")
	store.SetOverride(nil)
	l.backedUp()

	// The standby outlasts a change of the key, and reads the new one from its file.
	rotated := newBackupStore(t)
	l.cli("update", "network", "flow", "--backup-recipient", rotated.recipient)
	standbySays("wrong key")
	succeeds(t, os.Truncate(log, 0))
	succeeds(t, os.Rename(rotated.keyFile, store.keyFile))
	standbySays("up to date")
	l.backedUp()

	l.w.Nodes[0].Kill()
	succeeds(t, standby.Process.Signal(syscall.SIGTERM))
	succeeds(t, standby.Wait())
	hasWords(t, typeIn(t, other, "! "+store.command("node restore s3://bucket/flow --identity "+newBackupStore(t).keyFile+" --data "+t.TempDir())), "wrong key")
	began := time.Now()
	hasWords(t, typeIn(t, other, promote), " 2 calls")
	t.Logf("the promotion took %v", time.Since(began))
	hasWords(t, typeIn(t, other, store.command("flowcli backup ls s3://bucket/flow")), "was replaced by")
	promoted := l.movedTo(other)
	promoted.cli("network", "resume")
	hasWords(t, promoted.cli("run", doSomething, "after"), "TEXT:after")

	start(t, l.w.Nodes[0])
	l.until("the old primary to pause", 3*soon, func() bool { info, _ := l.c.Network(t.Context()); return info.GetPaused() })
	hasWords(t, typeIn(t, l.w, "! flowcli network resume"), "a standby has replaced this network")
	hasWords(t, typeIn(t, l.w, "flowcli status"), "a standby has replaced this network")
	hasWords(t, typeIn(t, l.w, "! flowcli run --no-wait "+doSomething+" late"), "connect to the new network")
}
