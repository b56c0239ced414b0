package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/elasticcode/flow/actors"
	"github.com/elasticcode/flow/cluster"
	"github.com/elasticcode/flow/internal/node/replica"
	"github.com/elasticcode/flow/messages"
)

func TestPackageRecordsStayInTheirPool(t *testing.T) {
	w, id, commit := twoPools(t), uuid.NewString(), strings.Repeat("1", 40)
	server, worker := w.nodes[0], w.joinAsWorker()
	inPool := func(pool string) *messages.Object {
		return &messages.Object{Id: id, Name: "shop", Kind: messages.Kind_KIND_PROCESSOR, RequestedStatus: "stopped",
			Spec: &messages.Object_Processor{Processor: &messages.Processor{Gitrepo: "cluster:shop", Module: "shop", ResolvedCommit: commit, Scheduler: pool}}}
	}
	if err := replica.Record(t.Context(), server.router, &messages.Create{Object: inPool("gpu")}); err != nil {
		t.Fatal(err)
	}
	query := &messages.CodeQuery{Processor: id, Commit: commit, Build: "build"}
	write := &messages.CodeRequest{Query: query, Packages: []byte("tax==1")}
	body, err := worker.ask(cluster.KindCode, write)
	for i := 0; i < 1000 && errors.Is(err, messages.Unavailable) && actors.Sleep(t.Context(), actors.FirstRetryPause); i++ {
		body, err = worker.ask(cluster.KindCode, write) // until the partition knows the processor
	}
	if err != nil || !strings.Contains(string(body), "tax==1") {
		t.Fatalf("in the node's pool: %q, %v", body, err)
	}

	if err := replica.Record(t.Context(), server.router, &messages.Update{Kind: messages.Kind_KIND_PROCESSOR, Name: "shop", Object: inPool("default"), Fields: []string{"processor.scheduler"}}); err != nil {
		t.Fatal(err)
	}
	if _, err := worker.ask(cluster.KindCode, write); !errors.Is(err, messages.Denied) {
		t.Errorf("in another pool: %v", err)
	}
	if stored, err := server.codeStore.StoredCode(t.Context(), &messages.CodeRequest{Query: query}); err != nil || len(stored.Packages) > 0 {
		t.Errorf("the other pool got %v, %v", stored, err)
	}
}
