//go:build e2e

package features

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/indexkey"
	"github.com/elasticcode/flow/messages/mapkey"
	"github.com/elasticcode/flow/messages/messagesconnect"
	"github.com/elasticcode/flow/raftstore/residue"
	"github.com/elasticcode/flow/sim/chaos"
)

const erasureApp = "testdata/erasure_shop.py"

var erasedPlaces = strings.Fields(`argument result log blob child error edit item checkpoint cache key arrival step journal question answer
	actor state index map-key map-value notification tag workflow chunk batch`)

// A shopper is a customer of erasureApp.
type shopper int

func (s shopper) marker(place string) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%d %s", s, place)))[:24]
}

func (s shopper) json(place string) string { return strconv.Quote(s.marker(place)) }

func (s shopper) tag() string { return "customer=" + s.marker("tag") }

func (l *lab) deployErasureApp() {
	source, err := os.ReadFile(erasureApp)
	l.Must(err)
	l.CLI("spawn", "-g", l.NewRepository("shop.py", string(source)), "-m", "shop", "-w", "1", chaos.Spread(0))
	l.CLI("spawn", "-g", l.NewRepository("far.py", "def echo(value):\n    return value\n"), "-m", "far", "-w", "1", chaos.Spread(1))
	l.CLI("add", "plug", "-n", "half", "-s", "shop.half", "-t", "shop.join", "--argument", "one")
	l.CLI("add", "sink", "warehouse", "--to", l.T.TempDir(), "-s", "shop.order")
}

// shop stores a shopper's markers, and returns the ID of a durable call that waits for an answer.
func (l *lab) shop(s shopper) (waiting string) {
	l.Run("shop.Cart.add", fmt.Sprintf("[%s, %d]", s.json("actor"), s), "finished")
	l.CLI("actor", "delete", "shop.Cart", s.marker("actor"))
	l.CLI("update", "mailbox", "shop.keyed", s.marker("key"), "--reset")

	python := exec.CommandContext(l.T.Context(), "python3", "-B", erasureApp, fmt.Sprint(s))
	python.Env, python.Stderr = append(os.Environ(), "PYTHONPATH=../../sdk/python", "FLOW_API="+strings.Join(l.Network.Addresses(), ",")), os.Stderr
	out, err := python.Output()
	l.Must(err)
	var ids struct{ Failed, Waiting string }
	l.Must(json.Unmarshal(out, &ids))
	l.CLI("dead", "edit", ids.Failed, "--data", fmt.Sprintf("[%d, %s]", s, s.json("edit")))
	l.CLI("workflow", "upgrade", ids.Waiting, "--from", "far.echo", "--yes")

	for _, m := range []*messages.RunRequest{
		{Workflow: `{"pipeline": ["shop.echo", {"parallel": ["far.echo", "shop.echo"]}, {"map": "far.echo"}]}`, Data: new(s.json("workflow"))},
		{Socket: "shop.order", Data: new(fmt.Sprintf("[%d, %q]", -s, s.marker("chunk")+strings.Repeat(" ", 2*messages.MaxInline)))},
	} {
		m.Tags = []string{s.tag()}
		sent, err := l.Client.Submit(l.T.Context(), m)
		l.Must(err)
		l.Ended(sent.Id, "finished")
	}
	return ids.Waiting
}

// wantMarkers checks that each of a shopper's markers is in some file of the nodes, or in none.
func (l *lab) wantMarkers(s shopper, want bool, places []string, nodes ...*chaos.Node) {
	l.T.Helper()
	encodedKey, _, _ := mapkey.Encode(s.json("map-key")) // the state has this form, and the log the plain one
	placeOf := map[string]string{string(encodedKey): "map-key", string(indexkey.Encode([]byte(s.json("state")))): "index"}
	for _, place := range places {
		placeOf[s.marker(place)] = place
	}
	files := map[string][]string{}
	for _, node := range nodes {
		found, err := residue.Scan(node.Data, slices.Collect(maps.Keys(placeOf))...)
		l.Must(err)
		for marker, names := range found {
			files[placeOf[marker]] = append(files[placeOf[marker]], node.Name+": "+strings.Join(names, " "))
		}
	}
	for _, place := range places {
		if want != (len(files[place]) > 0) {
			l.T.Errorf("the %s of customer %d is in the files %q, want any: %v", place, s, files[place], want)
		}
	}
}

func (l *lab) lastErasure() *messages.Erasure {
	page, err := client.Ask(l.T.Context(), l.Client, messagesconnect.TasksClient.ListErasures, &messages.ListErasuresRequest{Rows: 1})
	if l.Must(err); len(page.Erasures) == 0 {
		return nil
	}
	return page.Erasures[0]
}

func TestErasureLeavesNoMarkerDespiteAKilledLeader(t *testing.T) {
	const erased, kept = shopper(42), shopper(43)
	l := newLab(t, 3)
	addresses, nodes := strings.Join(l.Network.Addresses(), ","), l.Network.Nodes
	refused := func(part string, args ...string) {
		t.Helper()
		if out := chaos.TryCLI(t, l.Network, addresses, "", args...); out.Code == 0 || !strings.Contains(out.Stderr, part) {
			t.Errorf("flowcli %v: %+v, want an error with %q", args, out, part)
		}
	}
	l.deployErasureApp()
	waiting, othersWaiting := l.shop(erased), l.shop(kept)
	batch, err := l.Client.SubmitBatch(t.Context(), &messages.SubmitBatchRequest{Socket: "far.echo", Data: []string{erased.json("batch"), kept.json("batch")}})
	l.Must(err)
	l.Ended(batch.First, "finished")
	erase := []string{"erase", batch.First, "--tag", erased.tag(), "--actor", "shop.Cart/" + erased.marker("actor"), "--reason", "TICKET-7", "--yes"}

	refused("(shop.join) is waiting at a gate", erase...)
	l.CLI("delete", "plug", "half", "--force") // its arrivals become dead letters
	refused(waiting+" (shop.fulfil) is running", erase...)
	l.CLI("workflow", "answer", waiting, "approved", erased.json("answer"))
	l.Ended(waiting, "finished")
	l.wantMarkers(erased, true, slices.DeleteFunc(slices.Clone(erasedPlaces), func(place string) bool { return place == "index" }), nodes...) // entries are in no log, and still in memory

	// The leader also serves the request, and dies as soon as the receipt exists.
	victim := l.Node(l.Leader(1))
	done := background(t, func() {
		if out, err := l.Network.CLI(t.Context(), victim.Address()+","+addresses, nil, erase...); err != nil || out.Code != 0 {
			t.Errorf("flowcli erase: %v, %+v", err, out)
		}
	})
	for l.lastErasure() == nil && !t.Failed() {
	}
	victim.Kill()
	done()
	l.Until("the other servers to purge", 5*soon, func() bool { return slices.Equal(l.lastErasure().WaitingFor, []string{victim.Name}) })
	t.Log("\n" + l.CLI("ls", "erasures"))
	l.wantMarkers(erased, true, []string{"argument"}, victim)

	l.Must(victim.Start())
	l.Until("the returned server to purge", 5*soon, func() bool { return l.lastErasure().State == messages.ErasureState_ERASURE_PURGED })
	l.wantMarkers(erased, false, erasedPlaces, nodes...)
	refused("the call was erased", "call", "show", waiting)
	l.WantText("SQL", l.CLI("sql", "-o", "jsonl", "select id from call where id = '"+waiting+"'"), "")
	if list := l.CLI("ls", "erasures"); !strings.Contains(list, "sinks: warehouse") {
		t.Errorf("no receipt names the sink:\n%s", list)
	}

	l.CLI("workflow", "answer", othersWaiting, "approved", kept.json("answer"))
	l.Ended(othersWaiting, "finished")
	l.wantMarkers(kept, true, erasedPlaces, nodes...)
	first, err := messages.ParseCallID(batch.First)
	l.Must(err)
	l.WantText("the batch's other result", l.Ended(first.At(1).String(), "finished").GetResult(), kept.json("batch"))
	l.WantResult("shop.Cart.show", kept.json("actor"), fmt.Sprintf("[%s,%s]", kept.json("state"), kept.json("map-value")))
	l.WantResult("shop.Cart.show", erased.json("actor"), `[""]`)
}
