package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/cluster/gossip"
	"github.com/elasticcode/flow/messages"
)

func TestProbesDecideWhetherANodeIsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &metaWorld{leads: true, members: []gossip.Member{member("a1"), member("b1")}, nodes: map[string]KnownNode{"a": knows("a1")}, due: &messages.GroupPlacement{}}
		var failures, probes atomic.Int32 // failures is the number of probes that will still fail
		config := m.watch().config
		config.Self, config.Now = "a", time.Now
		config.Probe = func(_ context.Context, node messages.NodeID, address string) error {
			if probes.Add(1); node != "b" || address != "at b1" {
				t.Errorf("probed node %s at %q", node, address)
			}
			if failures.Load() > 0 {
				failures.Add(-1)
				return errors.New("connection refused")
			}
			return nil
		}
		w := NewWatch(config)
		// always checks the state of b ten times a second.
		always := func(d time.Duration, up bool, when string) {
			t.Helper()
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
				if w.look(t.Context()); m.nodes["b"].Up != up {
					t.Fatalf("%s: up is %t", when, !up)
				}
			}
		}
		after := func(d time.Duration) { time.Sleep(d); synctest.Wait() }

		failures.Store(1000)
		always(time.Minute, false, "before any probe has succeeded")
		failures.Store(0)
		after(maxProbePause)
		always(time.Second, true, "after a successful probe")
		failures.Store(maxProbeFailures)
		always(time.Minute, true, "after failures within a fraction of a second")
		failures.Store(1000)
		after(probeEvery + unreachableAfter + maxProbePause)
		always(time.Minute, false, "while probes keep failing")
		failures.Store(0)
		after(maxProbePause)
		always(time.Second, true, "after the port has opened again")

		m.leads = false
		w.look(t.Context())
		before := probes.Load()
		if after(time.Minute); probes.Load() != before {
			t.Error("a node that has stopped leading still sends probes")
		}
	})
}

func TestWorkerNodeIsProbedAndThenForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		worker := knows("w1")
		worker.Info.Role = messages.RoleWorker
		m := &metaWorld{leads: true, members: []gossip.Member{member("a1")}, nodes: map[string]KnownNode{"a": knows("a1"), "w": worker}, due: &messages.GroupPlacement{}}
		var dead atomic.Bool
		config := m.watch().config
		config.Self, config.Now = "a", time.Now
		config.Probe = func(context.Context, messages.NodeID, string) error {
			if dead.Load() {
				return errors.New("connection refused")
			}
			return nil
		}
		w := NewWatch(config)
		run := func(d time.Duration) {
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
				w.look(t.Context())
			}
		}
		if run(time.Minute); !m.nodes["w"].Up {
			t.Fatal("the node is down, although only gossip does not know it")
		}
		dead.Store(true)
		if run(2 * probeEvery); m.nodes["w"].Up {
			t.Fatal("the node is up, although probes fail")
		}
		if run(ForgetAfter + time.Minute); len(m.nodes) != 1 {
			t.Fatal("the node was not removed")
		}
	})
}

// A stopping node is down. Removing it would restart the calls that it is still running.
func TestDownNodeIsRemovedOnlyAfterALongSilence(t *testing.T) {
	const grace, never = 30 * time.Minute, 2 * time.Hour
	for name, test := range map[string]struct {
		role            string
		lostAfter, want time.Duration
		responds        func(after time.Duration) bool
	}{
		"dead":                      {messages.RoleWorker, 0, ForgetAfter, nil},
		"dead, with patient calls":  {messages.RoleWorker, time.Hour, time.Hour, nil},
		"a server":                  {"", 0, never, nil},
		"killed early in its grace": {messages.RoleWorker, 0, ForgetAfter, func(d time.Duration) bool { return d < time.Minute }},
		"killed after its grace":    {messages.RoleWorker, 0, grace + ForgetAfter, func(d time.Duration) bool { return d < grace }},
		"disconnected for a minute": {messages.RoleWorker, 0, grace + ForgetAfter, func(d time.Duration) bool { return d < grace && d/time.Minute != 20 }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began, node := time.Now(), knows("w1 down")
				node.Info.Role, node.DownSince, node.LostAfter = test.role, began, test.lostAfter
				m := &metaWorld{leads: true, members: []gossip.Member{member("a1")}, nodes: map[string]KnownNode{"a": knows("a1"), "w": node}, due: &messages.GroupPlacement{}}
				config := m.watch().config
				config.Self, config.Now = "a", time.Now
				config.Probe = func(context.Context, messages.NodeID, string) error {
					if test.responds == nil || !test.responds(time.Since(began)) {
						return errors.New("connection refused")
					}
					return nil
				}
				for w := NewWatch(config); len(m.nodes) == 2 && time.Since(began) < never; time.Sleep(calm) {
					w.look(t.Context())
				}
				if stayed := time.Since(began).Round(time.Minute); stayed != test.want {
					t.Errorf("the node stayed for %v, want %v", stayed, test.want)
				}
			})
		})
	}
}

func TestProberReportsOnlyChangesOfReachability(t *testing.T) {
	for name, test := range map[string]struct {
		takes   time.Duration // each probe
		results string        // + succeeds and - fails; the last one repeats
		want    string
	}{
		"reachable":     {0, "+", "0s reached@0s"},
		"starting":      {0, "---+", "0s reached@175ms"},
		"refused":       {0, "-", "0s lost@3.575s"},
		"timeouts":      {5 * time.Second, "-", "0s lost@15.075s"},
		"at the limit":  {975 * time.Millisecond, "-", "0s lost@3s"},
		"second outage": {0, "-+-", "0s reached@25ms undecided@10.025s lost@13.6s"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var changes, probes timeline
			var one probing
			changes.add("")
			p := prober{
				probe: func(context.Context, messages.NodeID, string) error {
					probes.add("")
					if time.Sleep(test.takes); test.results[min(len(probes.events), len(test.results))-1] == '-' {
						return errInjected
					}
					return nil
				},
				changed: func() {
					switch {
					case one.state.reached:
						changes.add("reached@")
					case one.state.lost != nil:
						changes.add("lost@")
					default:
						changes.add("undecided@")
					}
				},
			}
			p.run(within(t, 25*time.Second), target{}, &one)
			equal(t, name, changes.String(), test.want)
		})
	}
}

func TestWhatAFailingProbeChanges(t *testing.T) {
	worker := func(downFor time.Duration) KnownNode {
		k := knows("b1 down")
		k.Info.Role, k.DownSince = messages.RoleWorker, time.Time{}.Add(-downFor)
		return k
	}
	for name, test := range map[string]struct {
		member           string
		known            KnownNode
		probed, warnings int
		change           proto.Message
	}{
		"up":              {"b1", knows("b1"), 1, 1, &messages.NodeDown{Node: "b", Boot: 1, Reason: "the node's peer port at b1 cannot be reached"}},
		"already down":    {"b1", knows("b1 down"), 1, 1, nil},
		"earlier boot":    {"b1", knows("b2"), 1, 1, nil},
		"dead":            {"b1 dead", knows("b1"), 0, 0, nil},
		"another network": {"b1 of x", knows("b1"), 0, 0, nil},
		"this node":       {"a0", knows("a0"), 0, 0, nil},
		"recent worker":   {"a1", worker(ForgetAfter - 1), 0, 0, nil},
		"overdue worker":  {"a1", worker(ForgetAfter), 1, 0, &messages.NodeRemove{Node: "b"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log logLines
			w := NewWatch(WatchConfig{Self: "a", NetworkID: "n", Logger: log.logger(), Probe: func(context.Context, messages.NodeID, string) error { return errInjected }})
			fromGossip := []proto.Message{&messages.NodeUp{Node: info("a1")}, &messages.NodeDown{Node: "c"}} // these need no probe
			check := func(added proto.Message) {
				t.Helper()
				want := slices.Clone(fromGossip)
				if added != nil {
					want = append(want, added)
				}
				got := w.applyProbes(t.Context(), slices.Clone(fromGossip), []gossip.Member{member(test.member)}, []KnownNode{test.known}, time.Time{})
				if !slices.EqualFunc(got, want, proto.Equal) {
					t.Fatalf("%s: got %v, want %v", name, got, want)
				}
			}
			for range 2 {
				check(nil)
				time.Sleep(unreachableAfter + maxProbePause)
				check(test.change)
				check(test.change)
				equal(t, name+": probed nodes", len(w.prober.targets), test.probed)
				equal(t, name+": warnings", log.take("node_unreachable"), test.warnings)
				w.prober.follow(t.Context(), nil)
			}
		})
	}
	equal(t, "reason for a tunnel", UnreachableReason(messages.TunnelAddress), "the node's tunnel is not connected")
}

func TestWatchOfALargeNetworkPausesAndWaitsForItsProbes(t *testing.T) {
	const small = int(minLookPause / pausePerNode)
	for size, want := range map[int]string{small: "0s 250ms", 2 * small: "0s 270ms"} {
		synctest.Test(t, func(t *testing.T) {
			m := &metaWorld{leads: true, due: &messages.GroupPlacement{}}
			for i := range size {
				m.members = append(m.members, gossip.Member{Info: &messages.NodeInfo{Id: fmt.Sprint(i)}, NetworkID: "n", Alive: true})
			}
			var checks timeline
			config := m.watch().config
			config.Now = func() time.Time { checks.add(""); return time.Now() }
			config.Probe = func(context.Context, messages.NodeID, string) error { time.Sleep(time.Second); return nil }
			NewWatch(config).Run(within(t, 400*time.Millisecond))
			equal(t, "checks", checks.String(), want)
			equal(t, "time until Run returns", time.Since(checks.start), time.Second)
		})
	}
}
