//go:build e2e

package chaos

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/messages"
)

// The orders of examples/orders are approved, declined, refused or cancelled while workers and nodes die.
func TestGoOrdersSurviveKillsAndADeployment(t *testing.T) {
	Long(t)
	w, _ := StartNetwork(t, 3, "--cpus", "2")
	repository, err := MakeRepository(t.Context(), "../../examples/orders", filepath.Join(t.TempDir(), "orders"))
	Succeeds(t, err)
	l, ledger, random := NewLab(t, w, repository), t.TempDir(), rand.New(rand.NewPCG(89, 1))
	l.CLI("sdk", "go", strings.TrimPrefix(repository, "file://"))
	deploy := func(release int) {
		l.Commit(repository, "cmd/shop/release.go", fmt.Sprintf("package main\n\nconst release = %d\n", release))
		l.CLI("spawn", "-g", repository, "--app", "./cmd/shop", "--concurrency", "3", "--partition", "1", "--env", "LEDGER="+ledger)
	}
	deploy(1)

	const products = 7
	count := 1000
	ids, waiting, killed := make([]string, count), count/5, 0
	for i := range count + waiting {
		if i < count {
			ids[i] = l.Submit("shop.fulfil", fmt.Sprintf(`{"sku":"p%d","count":%d,"card":%q}`, i%products, i+1, map[bool]string{true: "expired"}[i%10 == 1]))
		}
		if i < count && i%10 == 2 { // at any point before its approval
			_, err = l.Client.Cancel(t.Context(), ids[i], "")
			l.Must(err)
		}
		if n := i - waiting; n >= 0 && n%10 != 2 {
			_, err = l.Client.Answer(t.Context(), &messages.AnswerRequest{Id: ids[n], Event: "approved", Refuse: n%10 == 3})
			l.Must(err)
		}
		switch {
		case i == count/2:
			deploy(2)
		case i == count/4, i == 3*count/4:
			l.KillLeader(1)
		case i%(count/5) == count/10:
			killed += l.KillWorker(random)
		}
	}

	charged, held, commits := 0, [products]int{}, map[string]bool{}
	for i, id := range ids {
		switch i % 10 {
		case 1, 3:
			l.WantText("the error", l.Ended(id, "failed").Error.Type, map[int]string{1: "Declined", 3: "refused"}[i%10])
		case 2:
			l.Ended(id, "cancelled")
		default:
			call := l.Ended(id, "finished")
			entry, err := os.ReadFile(filepath.Join(ledger, strings.Trim(call.GetResult(), `"`)))
			l.Must(err)
			l.WantText("the charge", string(entry), fmt.Sprintf("p%d %d\n", i%products, i+1))
			charged, held[i%products], commits[call.Commit] = charged+1, held[i%products]+i+1, true
		}
	}
	for p, want := range held { // this call follows the compensations in the actor's mailbox
		l.WantResult("shop.Stock.hold", fmt.Sprintf(`["p%d",0]`, p), fmt.Sprint(want))
	}
	if entries, err := os.ReadDir(ledger); err != nil || len(entries) != charged || len(commits) != 2 || killed == 0 {
		t.Errorf("%d charges for %d orders, with %d commits and %d killed workers: %v", len(entries), charged, len(commits), killed, err)
	}
	t.Logf("%d orders, %d charged, %d workers killed", count, charged, killed)
}
