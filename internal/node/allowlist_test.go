package node

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/cluster/rotation"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/node/actorlink"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/internal/node/controller"
	"github.com/elasticcode/flow/internal/node/duplicate"
	"github.com/elasticcode/flow/internal/node/repair"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/internal/node/secrets"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/pools"
	modelsecrets "github.com/elasticcode/flow/internal/state/model/secrets"
	"github.com/elasticcode/flow/messages"
)

// These lists classify everything that one node can send to another. When you add a kind, a command
// or a query, decide whether a worker node may send it, and add it here. If it may, cluster/allowlist
// must check that the request concerns only that node and its pool.
var (
	allowedKinds = []peer.Kind{cluster.KindPropose, cluster.KindReadIndex, cluster.KindQuery, actorlink.Kind,
		cluster.KindView, cluster.KindAnnounce, cluster.KindLeave, cluster.KindRepository, cluster.KindCode, cluster.KindCredential, cluster.KindAllowBlobs,
		cluster.KindProbeBack, cluster.KindLinks, cluster.KindOpenRead}
	// 4 to 11 are the router's: call, await, servers, placements, hosted, await some, digest and poll.
	// The last two belong to the rollback guard.
	deniedKinds = []peer.Kind{4, 5, 6, 7, 8, 9, 10, 11, cluster.KindRead, cluster.KindReadBacklogs, controller.KindProbeDisk, repair.KindHealth, duplicate.Kind, replica.KindApplied, replica.KindLogReport, kindHoldBlobs, controller.KindBackupStatus, secrets.KindKeys, kindConfirm, kindClosing, kindPrograms, kindPresence, controller.KindVisitServer, rotation.Kind, cluster.FirstFreeKind + 1, cluster.FirstFreeKind + 2}

	allowedCommands = strings.Fields("Grant Revoke Complete CompleteBatch AppendItems Report")
	deniedCommands  = strings.Fields(`
		StoreCommit DropRepository RecordLogin PutBlobs SealBlobs SetUpload LeaseBlobs RecordBackup
		AnswerSocket Ask Undelivered CopyAnswer ProbeAnswers AnswerReceived BackfillShard LendSlots CopySources
		ChangeVisits ConfigureClass MoveActors WantActor FinishMove SetLowSpace FindCycle JournalPiece SetHeir
		ConfigureLimits ChangePlaces GrantPlaces OverrideLimit PruneLimits ConfigureIndexes PruneIndexes ImportActors RewriteActors ExpectSocket AbandonSockets
		BeginRepair EndRepair SetForming ForceFeatureLevel
		EraseCalls EraseActor EraseRemains BeginErasure FinishErasure RequestPurge RecordPurge RecordErasureBackup
		Backfill ChangeSchedule FireSchedules TransferSchedules
		Answer ApplyChanges Arrive BeginStep Bind Cancel ConfigureKey ConfigureProcessor ConfigureQueue
		ConfigureSocket Create Delete Deliver Delivered DropDead EditDead EndSession EndedStep Enqueue EnqueueBatch
		BlockParent ClockGap DecideCanary Rollback EnqueueLane ExpireSlots ForgetNode Rebalance RetainCode StoreCode PruneCode RetryNow Resolution RewindCall RepairCall
		FanOut FireSchedule Found MoveSink NodeDown NodeLinks NodeRemove NodeUp Orphan PlaceGroup PlaceSockets Publish PutChunk
		RaiseFeatureLevel RecordEdit RedriveDead RemoveClass RemoveProcessor RemoveQueue RemoveSink RemoveSocket
		ForwardIngested Ingest RemoveSource SetDiskHold
		RerunCall ReviewManifest SendCall SendPlaceholder SetFeatureLevel SetState SetTargets StartWorkflow Steer Throttle Tick Update`)

	allowedQueries = strings.Fields("chunks journal map pins")
	deniedQueries  = strings.Fields(`call canary code list stats gates schedules named_schedules dead explain logs redrive find sinks sources pressure waiting standings workflow
		calls key resolve limits mailboxes actors items metrics busiest activity backlogs demand blobs call_blobs lease recording workflow_pins notifications erasable release repair actor_data read
		former_owner answers move applied_from actor_version changes`)
)

const tokenText = "a-token-for-the-gpu-pool-of-this-test"

func withAuthentication(c *config.Config) { c.Access, c.LocalTrust = "closed", true }

// twoPools is a closed network with the schedulers default and gpu. Each has a processor with a
// secret, and both are named after the scheduler. The join token belongs to gpu.
func twoPools(t *testing.T) *world {
	w := readyWorld(t, 1, withAuthentication)
	w.create(&messages.Object{Name: "gpu", Kind: messages.Kind_KIND_SCHEDULER, Spec: &messages.Object_Scheduler{Scheduler: &messages.Scheduler{}}})
	w.create(&messages.Object{Name: "gpu", Kind: messages.Kind_KIND_JOIN_TOKEN, Spec: &messages.Object_JoinToken{JoinToken: &messages.JoinToken{Scheduler: "gpu", Value: tokenText}}})
	for _, name := range []string{"default", "gpu"} {
		w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SECRET, Spec: &messages.Object_Secret{Secret: &messages.Secret{Value: "secret of " + name}}})
		w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_PROCESSOR, Spec: &messages.Object_Processor{Processor: &messages.Processor{
			BuiltinEcho: true, Concurrency: 1, Scheduler: name, Secrets: []string{"KEY=" + name}}}})
	}
	return w
}

func (w *world) object(kind messages.Kind, name string) *messages.Object {
	w.t.Helper()
	o, err := replica.Read(w.nodes[0].model, func(v kv.View) *messages.Object { o, _ := model.Get(v, kind, name); return o })
	if err != nil {
		w.t.Fatal(err)
	}
	return o
}

// tokenHolder has a worker node's certificate, and sends whatever a test wants.
type tokenHolder struct {
	*peer.Transport
	t          *testing.T
	key        *trust.WorkerIdentity
	id, server messages.NodeID
	config     peer.Config
}

func (w *world) joinAsWorker() *tokenHolder {
	t, server, token := w.t, w.nodes[0], trust.NewJoinToken(tokenText)
	t.Helper()
	key, err := trust.OpenWorkerIdentity(filepath.Join(t.TempDir(), trust.WorkerKeyFile), "here")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := key.Join(t.Context(), peer.TCP{}, server.info.PeerAddress, token); err != nil {
		t.Fatal(err)
	}
	h := &tokenHolder{t: t, key: key, id: key.ID(token), server: server.self.Node}
	h.config = peer.Config{Network: key.Network(peer.TCP{}), Address: "127.0.0.1:0", Node: h.id, NetworkID: server.self.Network(),
		Resolve: func(messages.NodeID) (string, bool) { return server.info.PeerAddress, true }}
	if h.Transport, err = peer.New(h.config); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	return h
}

func (h *tokenHolder) ask(kind peer.Kind, m proto.Message) ([]byte, error) {
	body, err := proto.Marshal(m)
	if err != nil {
		h.t.Fatal(err)
	}
	return h.Request(h.t.Context(), h.server, kind, body)
}

func (h *tokenHolder) propose(group messages.GroupID, m proto.Message) error {
	c, err := messages.NewCommand(m)
	if err != nil {
		h.t.Fatal(err)
	}
	_, err = h.ask(cluster.KindPropose, &messages.ProposeRequest{Group: uint32(group), Type: uint32(c.Type), Command: c.Body})
	return err
}

func (h *tokenHolder) announce() {
	h.t.Helper()
	info := &messages.NodeInfo{Id: string(h.server), Name: "holder", Owner: "root", Role: messages.RoleServer, Boot: 1, Cpus: 1, PeerAddress: h.Address(), FeatureLevel: messages.FeatureLevel}
	if _, err := h.ask(cluster.KindAnnounce, info); err != nil {
		h.t.Fatal(err)
	}
}

// isUnlisted reports whether a request was denied for its type, whatever its content.
func isUnlisted(err error) bool {
	return errors.Is(err, messages.Denied) && strings.Contains(err.Error(), "worker nodes are not allowed to")
}

func TestWorkerCertificateIsDeniedOutsideTheAllowList(t *testing.T) {
	w := twoPools(t)
	h := w.joinAsWorker()
	classify := func(what string, allowed, denied bool, err error) {
		t.Helper()
		switch {
		case allowed == denied:
			t.Errorf("%s must be in exactly one of the lists at the top of this file", what)
		case isUnlisted(err) != denied:
			t.Errorf("%s: got %v, want denied: %t", what, err, denied)
		}
	}

	served := w.nodes[0].peers.Kinds()
	for kind := range max(peer.Kind(256), slices.Max(served)+1) {
		_, err := h.Request(t.Context(), h.server, kind, []byte{0xff}) // malformed, so that nothing waits
		allowed := slices.Contains(allowedKinds, kind)
		classify(fmt.Sprint("kind ", kind), allowed, slices.Contains(deniedKinds, kind) || !allowed && !slices.Contains(served, kind), err)
	}

	commands := 0
	for kind := range messages.CommandType(1024) {
		m, err := messages.Command{Type: kind}.Decode()
		if err != nil {
			continue
		}
		commands++
		name, home, other := string(m.ProtoReflect().Descriptor().Name()), messages.GroupID(1), messages.Meta
		if kind.Group() == messages.CommandGroup_META {
			home, other = other, home
		}
		classify("command "+name, slices.Contains(allowedCommands, name), slices.Contains(deniedCommands, name), h.propose(home, m))
		if err := h.propose(other, m); !errors.Is(err, messages.Denied) {
			t.Errorf("command %s for the wrong group: %v", name, err)
		}
	}
	if want := len(allowedCommands) + len(deniedCommands); commands != want {
		t.Errorf("sent %d commands, but %d are classified", commands, want)
	}

	queries := (&messages.QueryRequest{}).ProtoReflect().Descriptor().Oneofs().ByName("query").Fields()
	for i := range queries.Len() {
		q, name := &messages.QueryRequest{Group: 1}, string(queries.Get(i).Name())
		q.ProtoReflect().Mutable(queries.Get(i))
		_, err := h.ask(cluster.KindQuery, q)
		classify("query "+name, slices.Contains(allowedQueries, name), slices.Contains(deniedQueries, name), err)
	}

	for _, group := range []messages.GroupID{messages.Meta, 1} {
		if c, err := h.RaftLayer(group).Dial(raft.ServerAddress(h.server), time.Minute); err == nil || !strings.Contains(err.Error(), "worker nodes are not allowed to open") {
			t.Errorf("Raft connection for group %d: %v, %v", group, c, err)
		}
	}
	if _, err := h.CopyLayer().Dial(raft.ServerAddress(h.server), time.Minute); err == nil || !strings.Contains(err.Error(), "worker nodes are not allowed to open") {
		t.Errorf("connection for backups: %v", err)
	}
	if _, err := h.PulseLayer().Dial(raft.ServerAddress(h.server), time.Minute); err == nil || !strings.Contains(err.Error(), "worker nodes are not allowed to open") {
		t.Errorf("connection for Raft heartbeats: %v", err)
	}
	if _, err := h.BlobLayer().Dial(raft.ServerAddress(h.server), time.Minute); err == nil || !strings.Contains(err.Error(), "worker nodes are not allowed to open") {
		t.Errorf("connection for blobs between servers: %v", err)
	}
	for _, stream := range []peer.Stream{cluster.StreamAPI, cluster.StreamValues, cluster.StreamBlobs} {
		if c, err := h.OpenStream(t.Context(), h.server, stream); err != nil {
			t.Errorf("stream %d: %v", stream, err)
		} else {
			c.Close()
		}
	}
	if _, err := h.OpenStream(t.Context(), h.server, 99); err == nil {
		t.Error("an unknown stream was opened")
	}
}

func TestWorkerNodeActsOnlyForItselfAndItsPool(t *testing.T) {
	w := twoPools(t)
	h := w.joinAsWorker()
	h.announce()
	own, foreign := w.object(messages.Kind_KIND_PROCESSOR, "gpu"), w.object(messages.Kind_KIND_PROCESSOR, "default")
	group := func(o *messages.Object) messages.GroupID { return messages.GroupID(o.GetProcessor().Partition) }
	session, servers := string(h.id)+"/1", string(h.server)+"/1"

	node := w.object(messages.Kind_KIND_NODE, "holder")
	if node.Id != string(h.id) || node.Owner != "" || !node.IsWorkerNode() || node.GetNode().Scheduler != w.object(messages.Kind_KIND_SCHEDULER, "gpu").Id {
		t.Errorf("the node chose its own ID, owner, role or scheduler: %v", node)
	}
	secret := func(name string) ([]byte, error) {
		return h.ask(cluster.KindCredential, &messages.WorkerCredentialRequest{Credential: &messages.WorkerCredentialRequest_Secret{Secret: name}})
	}
	if value, err := secret("gpu"); string(value) != "secret of gpu" {
		t.Errorf("the pool's own secret: %q, %v", value, err)
	}
	if err := h.propose(group(own), &messages.Grant{Session: session, Slot: "s", Processor: own.Id}); err != nil {
		t.Errorf("a grant for the pool's own processor: %v", err)
	}
	pins := func(group messages.GroupID, processor string) error {
		_, err := h.ask(cluster.KindQuery, &messages.QueryRequest{Group: uint32(group), Query: &messages.QueryRequest_Pins{Pins: &messages.PinsQuery{Processor: processor}}})
		return err
	}
	if err := pins(group(own), own.Id); err != nil {
		t.Errorf("the pinned code of the pool's own processor: %v", err)
	}
	view, err := h.ask(cluster.KindView, &messages.WorkerViewRequest{})
	if text := string(view); err != nil || !strings.Contains(text, "KEY=gpu") || strings.Contains(text, "KEY=default") || strings.Contains(text, foreign.Id) {
		t.Errorf("the view must have the pool's processor and no other: %q, %v", text, err)
	}

	second := func(_ []byte, err error) error { return err }
	unseal := func(purpose string, sealed []byte) error {
		return second(h.ask(cluster.KindCredential, &messages.WorkerCredentialRequest{Purpose: purpose, Credential: &messages.WorkerCredentialRequest_Sealed{Sealed: sealed}}))
	}
	tell := func(target string, m proto.Message, change ...func(*messages.ActorEnvelope)) error {
		body, _ := proto.Marshal(m) // the test's messages are valid
		e := &messages.ActorEnvelope{Target: target, Type: string(m.ProtoReflect().Descriptor().FullName()), Message: body}
		for _, f := range change {
			f(e)
		}
		return second(h.ask(actorlink.Kind, e))
	}
	allowBlobs := func(processor string) error {
		return second(h.ask(cluster.KindAllowBlobs, &messages.AllowBlobsRequest{Call: messages.NewCallID("k", 1, 0).Bytes(), Processor: processor}))
	}
	keepAlive := &messages.KeepAlive{Session: session, Group: 1, Agent: string(h.id)}
	if err := tell("partition/1", keepAlive); err != nil {
		t.Errorf("the node's own keep-alive: %v", err)
	}
	for what, err := range map[string]error{
		"another pool's secret":              second(secret("default")),
		"another pool's secret by its ID":    second(secret(w.object(messages.Kind_KIND_SECRET, "default").Id)),
		"another pool's encrypted secret":    unseal(modelsecrets.SecretPurpose("default"), w.object(messages.Kind_KIND_SECRET, "default").GetSecret().Sealed),
		"an encrypted join token":            unseal(pools.JoinTokenPurpose, w.object(messages.Kind_KIND_JOIN_TOKEN, "gpu").GetJoinToken().Sealed),
		"another pool's secret ID":           second(h.ask(cluster.KindCredential, &messages.WorkerCredentialRequest{Credential: &messages.WorkerCredentialRequest_SecretId{SecretId: "default"}})),
		"another pool's Git credentials":     second(h.ask(cluster.KindCredential, &messages.WorkerCredentialRequest{Credential: &messages.WorkerCredentialRequest_Address{Address: "https://of-processor:" + foreign.Id + "@git.invalid/r"}})),
		"a grant for another pool":           h.propose(group(foreign), &messages.Grant{Session: session, Slot: "s", Processor: foreign.Id, Window: 1}),
		"an empty grant for another pool":    h.propose(group(foreign), &messages.Grant{Session: session, Slot: "t", Processor: foreign.Id}),
		"a grant in another node's session":  h.propose(group(own), &messages.Grant{Session: servers, Slot: "s", Processor: own.Id}),
		"a grant that never expires":         h.propose(group(own), &messages.Grant{Session: session, Slot: "s", Processor: own.Id, LostAfter: 2 * messages.MaxLostAfter.Milliseconds()}),
		"a revocation for another node":      h.propose(1, &messages.Revoke{Session: servers}),
		"an item for another node":           h.propose(1, &messages.AppendItems{Session: servers}),
		"an outcome for another node":        h.propose(1, &messages.Complete{Session: servers}),
		"a batch with another node's":        h.propose(1, &messages.CompleteBatch{Completes: []*messages.Complete{{Session: session}, {Session: servers}}}),
		"a report on another node":           h.propose(messages.Meta, &messages.Report{Node: string(h.server)}),
		"the journal of a call":              second(h.ask(cluster.KindQuery, &messages.QueryRequest{Group: 1, Query: &messages.QueryRequest_Journal{Journal: &messages.GetJournalRequest{Id: messages.NewCallID("k", 1, 0).String()}}})),
		"the map of an actor":                second(h.ask(cluster.KindQuery, &messages.QueryRequest{Group: 1, Query: &messages.QueryRequest_Map{Map: &messages.MapQuery{Class: "Cart", ActorId: "ada"}}})),
		"another pool's pinned code":         pins(group(foreign), foreign.Id),
		"the pinned code of all processors":  pins(group(own), ""),
		"blobs as another pool's account":    allowBlobs(foreign.Id),
		"blobs of a call it is not running":  allowBlobs(own.Id),
		"too many chunks":                    second(h.ask(cluster.KindQuery, &messages.QueryRequest{Group: 1, Query: &messages.QueryRequest_Chunks{Chunks: &messages.ChunksQuery{Count: cluster.MaxChunksPerQuery + 1}}})),
		"a keep-alive for another session":   tell("partition/1", &messages.KeepAlive{Session: servers, Group: 1, Agent: string(h.id)}),
		"a keep-alive with another agent":    tell("partition/1", &messages.KeepAlive{Session: session, Group: 1, Agent: string(h.server)}),
		"a keep-alive with another sender":   tell("partition/1", keepAlive, func(e *messages.ActorEnvelope) { e.Sender, e.SenderAddress = "agent", string(h.server) }),
		"a keep-alive to another actor":      tell("agent", keepAlive),
		"a panic":                            tell("partition/1", &messages.Panic{}),
		"a lease":                            tell("agent/slot/x", &messages.Starts{}),
		"the end of the server's session":    tell("agent", &messages.SessionUnknown{Session: servers}),
		"a question to the server's agent":   tell("agent", &messages.SlotsQuery{}),
		"a response to an actor, not an Ask": tell("agent", &messages.NodeSlots{}),
	} {
		if !errors.Is(err, messages.Denied) {
			t.Errorf("%s: got %v, want a denial", what, err)
		}
	}

	// The transport never sends the keys or a new secret to a worker node.
	for _, kind := range []peer.Kind{secrets.KindKeys, rotation.Kind} {
		if _, err := w.nodes[0].peers.Request(t.Context(), h.id, kind, nil); !errors.Is(err, messages.Denied) || !errors.Is(err, peer.ErrNotSent) {
			t.Errorf("kind %d to a worker node: %v", kind, err)
		}
	}
	// The certificate is good for one ID, and only at servers.
	posing := h.config
	posing.Node = "5f0c8a52-0000-4000-8000-000000000000"
	impostor, err := peer.New(posing)
	if err != nil {
		t.Fatal(err)
	}
	defer impostor.Close()
	if _, err := impostor.Request(t.Context(), h.server, secrets.KindKeys, nil); !errors.Is(err, peer.ErrNotSent) {
		t.Errorf("a worker certificate with a server's ID: %v", err)
	}
	other := w.joinAsWorker()
	if err := h.Probe(t.Context(), other.id, other.Address()); err == nil {
		t.Error("one worker node connected to another")
	}
}

func TestWorkerNodeTakesCallsOnlyOnceItIsInTheModel(t *testing.T) {
	w := twoPools(t)
	h, own := w.joinAsWorker(), w.object(messages.Kind_KIND_PROCESSOR, "gpu")
	group, grant := messages.GroupID(own.GetProcessor().Partition), &messages.Grant{Session: string(h.id) + "/1", Slot: "s", Processor: own.Id, Window: 1}
	if err := h.propose(group, grant); !errors.Is(err, messages.Unavailable) {
		t.Errorf("before the node has announced itself: %v", err)
	}
	h.announce()
	if err := h.propose(group, grant); err != nil {
		t.Errorf("afterwards: %v", err)
	}
}

func TestWorkerNodeUploadsOnlyJSON(t *testing.T) {
	l := poolsWithSockets(t).newLessee("holder")
	claim := claimOf(l.lease("1"))
	for text, want := range map[string]error{"[1]": nil, "[1": messages.Invalid, "\"\xff\"": messages.Invalid} {
		if _, err := l.putValue(claim, []byte(text)); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", text, err, want)
		}
	}
}

// A compiled workflow would start without any check of permissions, and an input that is not JSON
// could be read as a reference to a missing value.
func TestServerAcceptsNoForgedWorkflowFromAWorkerNode(t *testing.T) {
	w := twoPools(t)
	w.create(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	for _, name := range []string{"default", "gpu"} {
		w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Queue: "q", Processor: name, Task: "echo"}}})
	}
	h := w.joinAsWorker()
	h.announce()
	own, target := w.object(messages.Kind_KIND_PROCESSOR, "gpu"), w.object(messages.Kind_KIND_SOCKET, "default")
	group, session, data := messages.GroupID(own.GetProcessor().Partition), string(h.id)+"/1", "1"
	forged, err := proto.Marshal(&messages.StartWorkflow{Call: &messages.Enqueue{Socket: messages.WorkflowSocket},
		Parts: []*messages.Part{{Kind: messages.PartKind_PART_STEP, Socket: target.Id, Name: target.Name, Partition: target.GetSocket().Partition}}})
	if err != nil {
		t.Fatal(err)
	}
	input := append([]byte(" "), messages.Reference{Size: 1 << 20}.Value()...)
	for _, outcome := range []*messages.Complete{{Workflow: forged}, {Workflow: []byte(`{"step": "default"}`), Result: input}} {
		submitted, err := w.client.Submit(t.Context(), &messages.RunRequest{Socket: "gpu", Data: &data})
		if err != nil {
			t.Fatal(err)
		}
		id, err := messages.ParseCallID(submitted.Id)
		if err != nil {
			t.Fatal(err)
		}
		var call *messages.CallInfo
		w.until("the call to end", func() bool { // the session has no keep-alives, so its slot may expire
			if err := h.propose(group, &messages.Grant{Session: session, Slot: "s", Processor: own.Id, Commit: own.GetProcessor().ResolvedCommit, Window: 1}); err != nil {
				t.Fatal(err)
			}
			if err := h.propose(group, &messages.Complete{Session: session, Slot: "s", Call: id.Bytes(), Attempt: w.running(id).Attempt, Outcome: messages.Outcome_OK, Workflow: outcome.Workflow, Result: outcome.Result}); err != nil {
				t.Fatal(err)
			}
			call, err = w.client.GetCall(t.Context(), submitted.Id, false)
			return err == nil && call.Finished != 0
		})
		if call.State != "failed" || call.Error.GetType() != messages.FailureBadResult {
			t.Errorf("the call is %s: %v", call.State, call.Error)
		}
	}
}

func TestDeletedJoinTokenDisconnectsItsNodes(t *testing.T) {
	w := twoPools(t)
	h := w.joinAsWorker()
	h.announce()
	stream, err := h.OpenStream(t.Context(), h.server, cluster.StreamValues)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.client.Delete(t.Context(), messages.Kind_KIND_JOIN_TOKEN, "gpu", false); err != nil {
		t.Fatal(err)
	}
	if err := stream.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("an open stream: %v", err)
	}
	w.until("requests to fail", func() bool {
		_, err := h.ask(cluster.KindReadIndex, &messages.ReadIndexRequest{})
		return err != nil && strings.Contains(err.Error(), "join token was deleted")
	})
	if _, err := h.key.Join(t.Context(), peer.TCP{}, w.nodes[0].info.PeerAddress, trust.NewJoinToken(tokenText)); !errors.Is(err, messages.Denied) {
		t.Errorf("a new join: %v", err)
	}
	if node := w.object(messages.Kind_KIND_NODE, "holder"); node != nil {
		t.Errorf("the node is still in the model: %v", node)
	}
}
