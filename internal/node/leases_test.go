package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/cluster/blobs"
	"github.com/elasticcode/flow/cluster/peer"
	"github.com/elasticcode/flow/internal/blob"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/messages"
)

// lessee is a worker node of the pool gpu whose requests a test writes by hand.
type lessee struct {
	*tokenHolder
	w     *world
	group messages.GroupID
	slots int
}

// poolsWithSockets is twoPools with a socket for each processor.
func poolsWithSockets(t *testing.T) *world {
	w := twoPools(t)
	w.create(&messages.Object{Name: "q", Kind: messages.Kind_KIND_QUEUE, Spec: &messages.Object_Queue{Queue: &messages.Queue{}}})
	for _, name := range []string{"default", "gpu"} {
		w.create(&messages.Object{Name: name, Kind: messages.Kind_KIND_SOCKET, Spec: &messages.Object_Socket{Socket: &messages.Socket{Queue: "q", Processor: name, Task: "echo"}}})
	}
	w.update(&messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: "gpu", Spec: &messages.Object_Processor{Processor: &messages.Processor{Concurrency: 8}}}, "processor.concurrency")
	return w
}

func (w *world) newLessee(name string) *lessee {
	l := &lessee{tokenHolder: w.joinAsWorker(), w: w, group: messages.GroupID(w.object(messages.Kind_KIND_PROCESSOR, "gpu").GetProcessor().Partition)}
	_, err := l.ask(cluster.KindAnnounce, &messages.NodeInfo{Name: name, Boot: 1, Cpus: 1, PeerAddress: l.Address(), FeatureLevel: messages.FeatureLevel})
	l.must(err)
	return l
}

func (l *lessee) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// lease submits a call, and returns an outcome for the attempt that the node gets. The lease needs no
// keep-alives for an hour.
func (l *lessee) lease(data string) *messages.Complete {
	l.t.Helper()
	submitted, err := l.w.client.Submit(l.t.Context(), &messages.RunRequest{Socket: "gpu", Data: &data})
	l.must(err)
	id, err := messages.ParseCallID(submitted.Id)
	l.must(err)
	l.slots++
	own := l.w.object(messages.Kind_KIND_PROCESSOR, "gpu")
	grant := &messages.Grant{Session: string(l.id) + "/1", Slot: fmt.Sprint(l.slots), Processor: own.Id, Commit: own.GetProcessor().ResolvedCommit, Window: 1, LostAfter: messages.MaxLostAfter.Milliseconds()}
	l.w.until("the lease", func() bool {
		l.must(l.propose(l.group, grant))
		return l.call(id).State == messages.CallState_RUNNING
	})
	grant.Window = 0 // so that the slot takes no other call
	l.must(l.propose(l.group, grant))
	return &messages.Complete{Session: grant.Session, Slot: grant.Slot, Call: id.Bytes(), Attempt: l.call(id).Attempt, Outcome: messages.Outcome_OK}
}

func (l *lessee) call(id messages.CallID) *messages.Call {
	l.t.Helper()
	response, err := l.w.nodes[0].router.Query(l.t.Context(), &messages.QueryRequest{Group: uint32(l.group), Query: &messages.QueryRequest_Call{Call: &messages.CallQuery{Id: id.Bytes(), Arguments: true}}})
	l.must(err)
	return response.Call
}

func claimOf(c *messages.Complete) *cluster.Claim {
	return &cluster.Claim{Call: messages.CallIDFrom(c.Call)}
}

// send proposes a command with receipts, and returns its reply.
func (l *lessee) send(m proto.Message, receipts []byte) (*messages.Reply, error) {
	c, err := messages.NewCommand(m)
	l.must(err)
	body, err := l.ask(cluster.KindPropose, &messages.ProposeRequest{Group: uint32(l.group), Type: uint32(c.Type), Command: c.Body, Receipts: receipts})
	response := new(messages.ProposeResponse)
	l.must(proto.Unmarshal(body, response))
	return response.Reply, errors.Join(err, response.Reply.GetError().Err())
}

// finish proposes an outcome, and returns the call.
func (l *lessee) finish(c *messages.Complete, receipts []byte) *messages.Call {
	l.t.Helper()
	_, err := l.send(c, receipts)
	l.must(err)
	return l.call(messages.CallIDFrom(c.Call))
}

// blobs returns a client with an empty cache.
func (l *lessee) blobs() *blobs.Client {
	store, err := blob.Open(blob.Config{Dir: l.t.TempDir()})
	l.must(err)
	return &blobs.Client{Store: store, Dial: func(ctx context.Context) (net.Conn, error) { return l.OpenStream(ctx, l.server, cluster.StreamBlobs) }}
}

func (l *lessee) putBlob(claim *cluster.Claim, text string) (messages.Blob, error) {
	client := l.blobs()
	r, release, err := client.Store.Put(strings.NewReader(text))
	l.must(err)
	defer release()
	return messages.Blob{Hash: r.Hash, Size: r.Size}, client.Bring(l.t.Context(), claim, l.group, []messages.Reference{r})
}

func (l *lessee) putValue(claim *cluster.Claim, text []byte) (messages.Reference, error) {
	stream, err := l.OpenStream(l.t.Context(), l.server, cluster.StreamValues)
	l.must(err)
	ref := messages.ReferenceTo(text)
	return ref, cluster.Upload(l.t.Context(), stream, claim, l.group, []messages.Large{{Reference: ref, Text: text}})
}

func (l *lessee) getValue(call []byte, r messages.Reference) error {
	body, err := l.ask(cluster.KindQuery, &messages.QueryRequest{Group: uint32(l.group), Query: &messages.QueryRequest_Chunks{Chunks: &messages.ChunksQuery{Hash: r.Hash[:], Count: 1, Call: call}}})
	response := new(messages.QueryResponse)
	if l.must(proto.Unmarshal(body, response)); err == nil && len(response.GetChunks().GetData()) == 0 {
		return messages.NotFound
	}
	return err
}

func (l *lessee) getBlob(claim *cluster.Claim, b messages.Blob) error {
	return l.blobs().Fetch(l.t.Context(), claim, l.group, []messages.Reference{b.Reference()})
}

// foreignCall is a call that another node is running. It refers to a blob and a large value.
type foreignCall struct {
	node     *lessee
	outcome  *messages.Complete
	blob     messages.Blob
	value    messages.Reference
	receipts []byte // of the earlier call that created the blob
}

func (w *world) newForeignCall() foreignCall {
	l := w.newLessee("other")
	first := l.lease("1")
	claim := claimOf(first)
	b, err := l.putBlob(claim, "confidential")
	l.must(err)
	f := foreignCall{node: l, blob: b, receipts: claim.Receipts([]messages.Reference{b.Reference()})}
	if first.Result = b.Stored(); l.finish(first, f.receipts).State != messages.CallState_FINISHED {
		w.t.Fatal("a result with an uploaded blob was not accepted")
	}
	f.outcome = l.lease(fmt.Sprintf(`[[%s,%q]]`, messages.ExportBlobs(b.Stored(), claim.Call), strings.Repeat("x", messages.MaxInline)))
	f.value = l.call(messages.CallIDFrom(f.outcome.Call)).Arguments.References()[0]
	if f.value.Blob {
		w.t.Fatal("the argument is not a large value")
	}
	return f
}

func TestWorkerNodeTransfersOnlyTheDataOfItsOwnCalls(t *testing.T) {
	w := poolsWithSockets(t)
	foreign, l := w.newForeignCall(), w.newLessee("holder")
	holder, theirs := foreign.node, claimOf(foreign.outcome)
	holder.must(errors.Join(holder.getValue(foreign.outcome.Call, foreign.value), holder.getBlob(theirs, foreign.blob)))

	own := l.lease("2")
	mine, refs := claimOf(own), []messages.Reference{foreign.blob.Reference()}
	stolen := claimOf(own)
	stolen.Add(refs, foreign.receipts)
	second := func(_ any, err error) error { return err }
	for what, err := range map[string]error{
		"reading a value without a call":               l.getValue(nil, foreign.value),
		"reading a value for another node's call":      l.getValue(foreign.outcome.Call, foreign.value),
		"reading a value for an unrelated call":        l.getValue(own.Call, foreign.value),
		"reading a value that does not exist":          l.getValue(own.Call, messages.Reference{}),
		"reading a blob without a call":                l.getBlob(nil, foreign.blob),
		"reading a blob for another node's call":       l.getBlob(theirs, foreign.blob),
		"reading a blob for an unrelated call":         l.getBlob(mine, foreign.blob),
		"reading a blob from another partition":        holder.blobs().Fetch(t.Context(), theirs, 3-l.group, refs),
		"naming a blob without a call":                 l.blobs().Bring(t.Context(), nil, l.group, refs),
		"naming a blob for another node's call":        l.blobs().Bring(t.Context(), theirs, l.group, refs),
		"naming a blob for an unrelated call":          l.blobs().Bring(t.Context(), mine, l.group, refs),
		"naming a blob with another node's receipt":    l.blobs().Bring(t.Context(), stolen, l.group, refs),
		"naming a blob inside a large value":           second(l.putValue(mine, foreign.blob.Stored())),
		"uploading a blob without a call":              second(l.putBlob(nil, "new")),
		"uploading a blob for another node's call":     second(l.putBlob(theirs, "new")),
		"uploading a value without a call":             second(l.putValue(nil, []byte("1"))),
		"uploading a value for another node's call":    second(l.putValue(theirs, []byte("1"))),
		"asking for the handle of another node's call": second(l.ask(cluster.KindAllowBlobs, &messages.AllowBlobsRequest{Call: foreign.outcome.Call, Processor: w.object(messages.Kind_KIND_PROCESSOR, "gpu").Id, Urls: []string{foreign.blob.Handle(theirs.Call).URL}, Receipts: true})),
	} {
		if !errors.Is(err, messages.Denied) {
			t.Errorf("%s: got %v, want a denial", what, err)
		}
	}

	// A call can return its own input. Its node then loses access.
	if foreign.outcome.Result = foreign.blob.Stored(); holder.finish(foreign.outcome, nil).State != messages.CallState_FINISHED {
		t.Error("a result with the call's input was not accepted")
	}
	if a, b := holder.getValue(foreign.outcome.Call, foreign.value), holder.getBlob(theirs, foreign.blob); !errors.Is(a, messages.Denied) || !errors.Is(b, messages.Denied) {
		t.Errorf("after the call has finished: got %v and %v, want denials", a, b)
	}
}

// An external node is not trusted with the permissions of a processor's owner.
func TestExternalNodeActsWithoutTheOwnersPermissions(t *testing.T) {
	w := poolsWithSockets(t)
	n, l := w.nodes[0], w.newLessee("holder")
	own, call := w.object(messages.Kind_KIND_PROCESSOR, "gpu"), messages.NewCallID("call", l.group, 0)
	for commit, rejected := range map[string]bool{own.GetProcessor().ResolvedCommit: false, "v1~0123456789ab": true} {
		request := &messages.Request{Kind: messages.RequestKind_REQUEST_CALL, Number: 1, Target: "default", Arguments: new(messages.Arguments)}
		l.must(n.workerService.Resolve(t.Context(), l.group, &messages.Complete{Call: call.Bytes(), Changes: &messages.Changes{Requests: []*messages.Request{request}}}, own.Id, commit))
		if (request.Rejected != nil) != rejected {
			t.Errorf("the code %q requests a call: got %v, want a rejection: %t", commit, request.Rejected, rejected)
		}
	}

	external := &messages.NodeInfo{Id: "00000000-0000-8000-8000-000000000001", Name: "external", Role: messages.RoleWorker, Boot: 1, FeatureLevel: messages.FeatureLevel,
		External: &messages.ExternalCode{Processor: "shop", Version: "v1~0123456789ab", App: messages.AppPython, Module: "shop"}}
	l.must(replica.Record(t.Context(), n.router, &messages.NodeUp{Node: external}))
	upload, err := w.client.Upload(t.Context(), strings.NewReader("the owner's upload"))
	l.must(err)
	for node, isExternal := range map[messages.NodeID]bool{l.id: false, messages.NodeID(external.Id): true} {
		_, err := n.workerService.AllowBlobs(t.Context(), node, call, own.Id, []string{upload.URL})
		described, _ := replica.Read(n.model, n.workerService.Describe(peer.Worker{Node: node}).External)
		if (err != nil) != isExternal || described != isExternal {
			t.Errorf("external: %t, described as such: %t, reading the upload: %v", isExternal, described, err)
		}
	}
}

func TestOutcomeAndItemsCannotNameForeignData(t *testing.T) {
	w := poolsWithSockets(t)
	foreign, l := w.newForeignCall(), w.newLessee("holder")
	handle := foreign.blob.Stored()
	object := fmt.Appendf(nil, `{"a":%s}`, handle)
	for what, change := range map[string]*messages.Complete{
		"a result":              {Result: handle},
		"a large result":        {Result: foreign.value.Value()},
		"an output":             {Output: object},
		"an artifact":           {Artifacts: object},
		"a value for a plug":    {Routed: []*messages.NamedValue{{Name: "plug", Value: handle}}},
		"a workflow's input":    {Workflow: []byte(`{"run":"gpu"}`), Result: foreign.value.Value()},
		"a large workflow":      {Workflow: foreign.value.Value()},
		"a state":               {Changes: &messages.Changes{State: object}},
		"a turn's item":         {Changes: &messages.Changes{Items: [][]byte{handle}}},
		"a child's argument":    {Changes: &messages.Changes{Requests: []*messages.Request{{Target: "gpu", Arguments: messages.Only(handle)}}}},
		"the next round's data": {Changes: &messages.Changes{ContinueAsNew: messages.Only(foreign.value.Value())}},
	} {
		c := l.lease("2")
		proto.Merge(c, change)
		_, err := l.send(&messages.CompleteBatch{Completes: []*messages.Complete{c}}, foreign.receipts)
		l.must(err)
		id := messages.CallIDFrom(c.Call)
		if call := l.call(id); call.State != messages.CallState_QUEUED || call.HasArtifacts {
			t.Errorf("with %s, the call is %v", what, call)
		}
		_, _, err = w.nodes[0].router.Propose(t.Context(), l.group, &messages.Cancel{Call: id.Bytes()})
		l.must(err)
	}

	c := l.lease("3")
	items := func(item, checkpoint []byte) *messages.AppendItems {
		return &messages.AppendItems{Session: c.Session, Slot: c.Slot, Call: c.Call, Attempt: c.Attempt, Number: 1, Items: [][]byte{item}, Checkpoint: checkpoint}
	}
	for what, m := range map[string]*messages.AppendItems{"an item": items(handle, nil), "a checkpoint": items([]byte("1"), handle)} {
		if _, err := l.send(m, foreign.receipts); !errors.Is(err, messages.Conflict) {
			t.Errorf("%s: got %v", what, err)
		}
	}

	// A node that has the bytes can use them, but only for the call that it uploaded them for.
	claim, unrelated := claimOf(c), l.lease("4")
	_, err := l.putBlob(claim, "confidential")
	l.must(err)
	large, err := l.putValue(claim, object)
	l.must(err)
	receipts := claim.Receipts([]messages.Reference{foreign.blob.Reference(), large})
	_, err = l.send(items([]byte("1"), handle), receipts)
	l.must(errors.Join(err, l.getBlob(claimOf(c), foreign.blob)))
	c.Result, unrelated.Result = large.Value(), large.Value()
	if a, b := l.finish(c, receipts).State, l.finish(unrelated, receipts).State; a != messages.CallState_FINISHED || b != messages.CallState_QUEUED {
		t.Errorf("the call with the uploads is %v, and the unrelated one is %v", a, b)
	}
	if reply, err := l.send(items(handle, nil), nil); !reply.GetCompleted().GetStale() {
		t.Errorf("an item after the end: %v, %v", reply, err)
	}
}

func TestCancelledCallStillStoresItsArtifacts(t *testing.T) {
	l := poolsWithSockets(t).newLessee("holder")
	c := l.lease("1")
	_, _, err := l.w.nodes[0].router.Propose(t.Context(), l.group, &messages.Cancel{Call: c.Call})
	l.must(err)
	claim := claimOf(c)
	b, err := l.putBlob(claim, "plot")
	l.must(err)
	c.Artifacts = fmt.Appendf(nil, `{"plot":%s}`, b.Stored())
	if call := l.finish(c, claim.Receipts([]messages.Reference{b.Reference()})); !call.HasArtifacts {
		t.Errorf("the call is %v", call)
	}
}

// api sends a request as a function of the processor gpu, and returns the HTTP status.
func (l *lessee) api(method, path, body string) int {
	l.t.Helper()
	transport := &http.Transport{Protocols: new(http.Protocols), DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return l.OpenStream(ctx, l.server, cluster.StreamAPI)
	}}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	r, err := http.NewRequestWithContext(l.t.Context(), method, "http://localhost"+path, strings.NewReader(body))
	l.must(err)
	r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer flow_worker_forwarded"}, "Flow-Processor": {l.w.object(messages.Kind_KIND_PROCESSOR, "gpu").Id}}
	response, err := transport.RoundTrip(r)
	l.must(err)
	response.Body.Close()
	return response.StatusCode
}

func (w *world) update(o *messages.Object, field string) {
	w.t.Helper()
	if err := replica.Record(w.t.Context(), w.nodes[0].router, &messages.Update{Kind: o.Kind, Name: o.Name, Object: o, Fields: []string{field}}); err != nil {
		w.t.Fatal(err)
	}
}

func TestRestrictedPoolUsesOnlyItsOwnSocketsAndCalls(t *testing.T) {
	w := poolsWithSockets(t)
	foreign, l := w.newForeignCall(), w.newLessee("holder")
	own, theirs := l.lease("1"), messages.CallIDFrom(foreign.outcome.Call)
	ownID, url := messages.CallIDFrom(own.Call), foreign.blob.Handle(theirs).URL
	processor := w.object(messages.Kind_KIND_PROCESSOR, "gpu").Id
	post := func(l *lessee, method, body string, args ...any) bool {
		return l.api("POST", "/flow.v1.Tasks/"+method, fmt.Sprintf(body, args...)) == http.StatusOK
	}
	resolves := func(socket string) bool {
		requests := []*messages.Request{{Kind: messages.RequestKind_REQUEST_CALL, Number: 1, Target: socket, Arguments: messages.Only([]byte("1"))}}
		l.must(w.nodes[0].api.Resolve(t.Context(), ownID, processor, "", requests))
		return requests[0].Rejected == nil
	}
	callsOut := map[string]func() bool{
		"calling another pool":         func() bool { return post(l, "Submit", `{"socket":"default","data":"1"}`) },
		"a child call in another pool": func() bool { return resolves("default") },
		"a workflow in another pool":   func() bool { return post(l, "Submit", `{"workflow":"{\"run\":\"default\"}","data":"1"}`) },
		"returning a step of that pool": func() bool {
			_, err := w.nodes[0].api.Tree(t.Context(), ownID, []byte(`{"run":"default"}`), []byte("1"))
			return err == nil
		},
	}
	reads := map[string]func() bool{
		"reading another node's call": func() bool { return post(l, "GetCall", `{"id":%q}`, theirs) },
		"downloading its blob":        func() bool { return l.api("GET", url, "") == http.StatusOK },
		"getting a receipt for its blob": func() bool {
			_, err := l.ask(cluster.KindAllowBlobs, &messages.AllowBlobsRequest{Call: own.Call, Processor: processor, Urls: []string{url}, Receipts: true})
			return err == nil
		},
	}
	want := func(when string, allowed bool, actions map[string]func() bool) {
		t.Helper()
		for what, action := range actions {
			if action() != allowed {
				t.Errorf("%s, %s: want allowed: %t", when, what, allowed)
			}
		}
	}
	want("in an ordinary pool", true, callsOut)
	want("in an ordinary pool", true, reads)

	w.update(&messages.Object{Kind: messages.Kind_KIND_SCHEDULER, Name: "gpu", Spec: &messages.Object_Scheduler{Scheduler: &messages.Scheduler{Restricted: true}}}, "scheduler.restricted")
	want("in a restricted pool", false, callsOut)
	want("in a restricted pool", false, reads)
	want("in a restricted pool", true, map[string]func() bool{
		"calling its own socket in its run": func() bool { return post(l, "Submit", `{"socket":"gpu","data":"1","tracking":%q}`, ownID) },
		"a child call of its own socket":    func() bool { return resolves("gpu") },
		"reading its own call":              func() bool { return post(l, "GetCall", `{"id":%q}`, ownID) },
		"downloading its own call's blob":   func() bool { return foreign.node.api("GET", url, "") == http.StatusOK },
	})

	change := func(p *messages.Processor, field string) {
		w.update(&messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: "gpu", Spec: &messages.Object_Processor{Processor: p}}, field)
	}
	change(&messages.Processor{Privileges: []string{"RUN_TASK default"}}, "processor.privileges")
	want("with a grant", true, callsOut)

	// The node cannot use the permissions that the processor has in its new pool.
	change(&messages.Processor{}, "processor.scheduler")
	own.Workflow, own.Result = []byte(`{"run":"default"}`), []byte("1")
	if call := l.finish(own, nil); len(call.Workflow) > 0 {
		t.Errorf("after the processor has left the pool, the call is %v", call)
	}
}
