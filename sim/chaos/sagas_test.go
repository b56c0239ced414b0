//go:build e2e

package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/audit"
	"github.com/elasticcode/flow/sim/standin"
)

// ordersCode takes the number of its release. Shipping fails for every seventh order.
const ordersCode = `
from elasticcode import Socket, durable, event

RELEASE = %d

def reserve(order):
    return RELEASE

def ship(order):
    if order %% 7 == 0:
        raise ValueError("out of stock")
    return RELEASE

def restock(order):
    return RELEASE

@durable
async def fulfil(order):
    first = await Socket("orders.reserve").submit(order)
    await Socket("bank.charge").submit(order)
    try:
        await event("approved")
        last = await Socket("orders.ship").submit(order)
    except Exception:
        await Socket("bank.refund").submit(order)
        last = await Socket("orders.restock").submit(order)
    return [first, last, RELEASE]
`

const bankCode = `
from elasticcode import Actor, actor, readonly

def charge(order):
    return order

def refund(order):
    return order

@actor
class Account:
    def __init__(self):
        self.balance, self.version = 0, 0

    def _add(self, amount):
        self.balance += amount
        self.version += 1
        return self.read()

    def transfer(self, amount, to):
        Actor("bank.Account", to).deposit.submit(amount)
        return self._add(-amount)

    def deposit(self, amount):
        return self._add(amount)

    @readonly
    def read(self):
        return {"balance": self.balance, "version": self.version}
`

const (
	accountClass = "bank.Account"
	tellers      = 8  // concurrent clients of the actors
	refusedOneIn = 5  // orders
	approvalLag  = 2  // deployments between a saga's start and its approval
	roundSagas   = 10 // started after each deployment
	roundMethods = 100
)

// shop runs sagas and transfers on a network that is being killed and redeployed.
type shop struct {
	*storm
	accounts int
	sagas    []string // call IDs, by order

	opsMu sync.Mutex
	ops   map[string][]audit.Operation // by account
	sent  map[string]int64             // when each transfer was invoked, by call ID
}

// The test runs 1,000 sagas and 10,000 calls of 1,000 actors on three nodes. It deploys 100 times,
// kills nodes and workers, and takes a backup halfway. With -short it has 4 deployments.
func TestSagasAndActorsSurviveKillsAndDeployments(t *testing.T) {
	rounds, killEvery := 100, 4
	if testing.Short() {
		rounds, killEvery = 4, 2
	}
	s := &shop{storm: &storm{lab: newLab(t, 3, "--cpus", "4"), random: rand.New(rand.NewPCG(1, 2))}, accounts: 10 * rounds,
		ops: map[string][]audit.Operation{}, sent: map[string]int64{}}
	s.commit(s.repository, "bank.py", bankCode)
	s.cli("spawn", "-g", s.repository, "-m", "bank", "-n", "bank", "-w", "3", spread(0))
	backup := filepath.Join(t.TempDir(), "flow.flowbak")
	var saved *shop
	var nodes, workers int
	for round := range rounds {
		s.deploy(round)
		load := s.transfers(round)
		s.order(round)
		switch round % killEvery {
		case 0:
			s.w.Nodes[nodes%3].Kill()
			nodes++
		case 1:
			if err := s.w.Start(); err != nil {
				t.Fatal(err)
			}
			ready(s.lab)
		}
		workers += s.killWorker()
		if round == rounds/2+1 {
			saved = s.acknowledged()
			s.insist("backup", backup)
		}
		if round > approvalLag { // the first release's sagas wait for all deployments
			s.approve((round-approvalLag)*roundSagas, roundSagas)
		}
		load.Wait()
	}
	t.Logf("%d sagas, %d deployments; killed %d nodes and %d workers", len(s.sagas), rounds, nodes, workers)
	if len(s.errs) > 0 || workers == 0 {
		t.Fatalf("killed %d workers; clients saw the errors %v", workers, s.errs)
	}
	records := s.finish()
	s.checkSagas(records, rounds)
	s.checkHistories(records)

	saved.lab = fromShared(saved.shared().Restore(backup))
	saved.checkSagas(saved.finish(), rounds/2)
}

// insist runs a command until it succeeds, because a node can die during it.
func (s *shop) insist(args ...string) {
	s.t.Helper()
	var out Output
	ctx, cancel := context.WithTimeout(s.t.Context(), 3*soon)
	defer cancel()
	if err := Poll(ctx, "flowcli "+args[0], func() bool {
		out = try(s.t, s.w, strings.Join(s.w.Addresses(), ","), "", args...)
		return out.Code == 0
	}); err != nil {
		s.t.Fatalf("%v: %s", err, out.Stderr)
	}
}

func (s *shop) deploy(release int) {
	s.commit(s.repository, "orders.py", fmt.Sprintf(ordersCode, release))
	s.insist("spawn", "-g", s.repository, "-m", "orders", "-n", "orders", "-w", "3", spread(1))
}

// order starts a round's sagas, and waits until the first has run a turn on the round's release.
func (s *shop) order(round int) {
	for range roundSagas {
		s.sagas = append(s.sagas, s.submit("orders.fulfil", fmt.Sprint(len(s.sagas))))
	}
	s.until("a saga to start", soon, func() bool { return s.call(s.sagas[round*roundSagas]).GetAttempts() > 0 })
}

// approve answers sagas. A repeated answer has the same ID, and so changes nothing.
func (s *shop) approve(first, count int) {
	for order := first; order < first+count; order++ {
		m := &messages.AnswerRequest{Id: s.sagas[order], Event: "approved", AnswerId: "approval", Refuse: order%refusedOneIn == 0}
		if _, err := s.c.Answer(s.t.Context(), m); err != nil {
			s.t.Fatalf("answer saga %d: %v", order, err)
		}
	}
}

// transfers starts a round's transfers and reads. A third of them use the first few accounts, so
// that calls of one actor overlap.
func (s *shop) transfers(round int) *sync.WaitGroup {
	var load sync.WaitGroup
	s.t.Cleanup(load.Wait)
	for teller := range tellers {
		rng := rand.New(rand.NewPCG(uint64(round), uint64(teller)))
		account := func() string { return fmt.Sprint(rng.IntN([]int{3, s.accounts, s.accounts}[rng.IntN(3)])) }
		load.Go(func() {
			for i := teller; i < roundMethods; i += tellers {
				amount := 1 + rng.Int64N(99)
				if rng.IntN(4) == 0 {
					amount = 0
				}
				s.note(nil, s.operate(account(), amount, account()))
			}
		})
	}
	return &load
}

// operate transfers an amount, or reads the account if the amount is 0.
func (s *shop) operate(account string, amount int64, to string) error {
	method, args := "read", []any(nil)
	if amount != 0 {
		method, args = "transfer", []any{amount, to}
	}
	op := audit.Operation{Invoked: sinceStart(), Writes: amount != 0, Amount: -amount}
	call, err := s.c.Actor(accountClass, account).Run(s.t.Context(), method, args...)
	op.Returned = sinceStart()
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(call.GetResult()), &op.Result); err != nil {
		return fmt.Errorf("call %s is %s: %w", call.GetId(), call.GetState(), err)
	}
	s.opsMu.Lock()
	defer s.opsMu.Unlock()
	s.ops[account], s.sent[call.GetId()] = append(s.ops[account], op), op.Invoked
	return nil
}

var testsStarted = time.Now()

// sinceStart reads the monotonic clock.
func sinceStart() int64 { return int64(time.Since(testsStarted)) }

// acknowledged returns a copy of what clients know so far, without a network.
func (s *shop) acknowledged() *shop {
	s.opsMu.Lock()
	defer s.opsMu.Unlock()
	return &shop{storm: &storm{lab: &lab{t: s.t, w: s.w}}, sagas: slices.Clone(s.sagas), ops: maps.Clone(s.ops)}
}

// finish approves all sagas, waits for all calls and checks the accounts. It then stops the nodes
// and returns the records on their disks.
func (s *shop) finish() []*messages.Call {
	s.approve(0, len(s.sagas))
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*soon)
	defer cancel()
	if err := s.drained(ctx); err != nil {
		s.stuck(err)
	}
	s.checkAccounts()
	for _, n := range s.w.Nodes {
		if err := n.Stop(); err != nil {
			s.t.Fatalf("stop node %s: %v", n.Name, err)
		}
	}
	return atRest(s.t, s.w).Calls
}

// checkAccounts checks that the balances add up to 0, and that no acknowledged write is missing.
func (s *shop) checkAccounts() {
	accounts, sum := map[string]standin.Account{}, int64(0)
	for m := (&messages.ListActorsRequest{Class: accountClass, State: true}); ; {
		page, err := s.c.ListActors(s.t.Context(), m)
		if err != nil {
			s.t.Fatal(err)
		}
		for _, a := range page.Actors {
			accounts[a.ActorId] = s.account([]byte(a.State))
			sum += accounts[a.ActorId].Balance
		}
		if m.PageToken = page.NextPageToken; m.PageToken == "" {
			break
		}
	}
	if sum != 0 || len(accounts) == 0 {
		s.t.Errorf("the balances of %d accounts add up to %d", len(accounts), sum)
	}
	for id, ops := range s.ops {
		for _, op := range ops {
			if op.Result.Version > accounts[id].Version {
				s.t.Errorf("account %s is %+v, but a client saw %+v", id, accounts[id], op.Result)
			}
		}
	}
}

func (s *shop) account(text []byte) (a standin.Account) {
	if err := json.Unmarshal(text, &a); err != nil {
		s.t.Fatalf("read the account %q: %v", text, err)
	}
	return a
}

// checkHistories checks that each transfer has one deposit, and that each account is linearizable.
func (s *shop) checkHistories(records []*messages.Call) {
	deposits, transfers := map[string]int{}, 0
	for _, c := range records {
		if c.Name == accountClass+".deposit" {
			parent := messages.CallIDFrom(c.Parent).String()
			deposits[parent]++
			// No client waits for a deposit, so it can take effect at any time after its transfer began.
			s.ops[c.MailboxKey] = append(s.ops[c.MailboxKey], audit.Operation{Invoked: s.sent[parent], Returned: math.MaxInt64,
				Writes: true, Amount: standin.Argument[int64](c.Arguments, 1), Result: s.account(c.Result)})
		}
	}
	for _, c := range records {
		if id := messages.CallIDFrom(c.Id).String(); c.Name == accountClass+".transfer" {
			if transfers++; deposits[id] != 1 || s.sent[id] == 0 {
				s.t.Errorf("transfer %s has %d deposits; a client knows it: %t", id, deposits[id], s.sent[id] != 0)
			}
		}
	}
	for id, ops := range s.ops {
		if !audit.Linearizable(ops) {
			s.t.Errorf("account %s is not linearizable: %+v", id, ops)
		}
	}
	s.t.Logf("%d transfers between %d accounts", transfers, len(s.ops))
	if !s.t.Failed() {
		checkForgeries(s.t, s.ops)
	}
}

// checkSagas checks that each saga submitted each of its calls once, and ran on one release.
func (s *shop) checkSagas(records []*messages.Call, minReleases int) {
	byID, children := map[string]*messages.Call{}, map[string][]*messages.Call{}
	for _, c := range records {
		parent := messages.CallIDFrom(c.Parent).String()
		byID[messages.CallIDFrom(c.Id).String()], children[parent] = c, append(children[parent], c)
	}
	releases := map[int]bool{}
	for order, id := range s.sagas {
		saga := byID[id]
		var ran [3]int
		if err := json.Unmarshal(saga.GetResult(), &ran); err != nil || ran[0] != ran[1] || ran[0] != ran[2] {
			s.t.Errorf("saga %d is %s with the releases %s: %v", order, saga.GetState(), saga.GetResult(), saga.GetError())
			continue
		}
		releases[ran[0]] = true
		var names []string
		for _, c := range children[id] {
			if names = append(names, c.Name); strings.HasPrefix(c.Name, "orders.") && c.Commit != saga.Commit {
				s.t.Errorf("saga %d ran commit %s, and its call of %s ran %s", order, saga.Commit, c.Name, c.Commit)
			}
		}
		if slices.Sort(names); !slices.Equal(names, sagaCalls(order)) {
			s.t.Errorf("saga %d submitted %v, want %v", order, names, sagaCalls(order))
		}
	}
	if len(releases) < minReleases {
		s.t.Errorf("the sagas ran %d releases, want at least %d", len(releases), minReleases)
	}
}

// sagaCalls returns the sorted sockets that an order's saga must call.
func sagaCalls(order int) []string {
	switch {
	case order%refusedOneIn == 0:
		return []string{"bank.charge", "bank.refund", "orders.reserve", "orders.restock"}
	case order%7 == 0:
		return []string{"bank.charge", "bank.refund", "orders.reserve", "orders.restock", "orders.ship"}
	}
	return []string{"bank.charge", "orders.reserve", "orders.ship"}
}
