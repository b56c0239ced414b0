package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/sim/standin"
	"github.com/elasticcode/flow/sim/twin"
)

const (
	scenarioPause = 800 * time.Millisecond // the maximum pause between two scenarios of a client
	steerTimeout  = 3 * time.Second        // of a request whose outcome the client does not need
	resumeEvery   = time.Second
	matchOneIn    = 10 // scenarios have answers with a match
	// stallsEnd is how long after the last fault a turn can still time out.
	stallsEnd = 6 * time.Second
)

// statefulObjects returns the processors of package standin, with some of its sockets and their plugs.
func statefulObjects(sockets []standin.Socket) (all []*messages.Object) {
	for _, name := range standin.Processors {
		all = append(all, &messages.Object{Kind: messages.Kind_KIND_PROCESSOR, Name: name, Spec: &messages.Object_Processor{Processor: &messages.Processor{
			Gitrepo: "https://example.org/code.git", Module: standin.Module, Concurrency: standin.Slots, Retries: 1, Retrydelay: 20, Timelimit: 2000}}})
	}
	for _, s := range sockets { // the target of the plugs comes first
		k := s.Keys
		all = append(all, &messages.Object{Kind: messages.Kind_KIND_SOCKET, Name: s.Name, Spec: &messages.Object_Socket{Socket: &messages.Socket{
			Processor: s.Processor(), Queue: queue, Function: s.Function, Per: k.GetPer(), KeyConcurrency: k.GetConcurrency(), KeyRate: k.GetRate(),
			Busy: k.GetBusy(), Debounce: k.GetDebounce(), MaxWait: k.GetMaxWait(), Cache: k.GetCache(), RunAhead: s.RunsAhead(), SharedLimit: s.Limit, Cost: s.Cost}}})
		if s.Plug != "" {
			all = append(all, &messages.Object{Kind: messages.Kind_KIND_PLUG, Name: "from-" + s.Name, Spec: &messages.Object_Plug{Plug: &messages.Plug{
				Type: s.Plug, Source: s.Name, Target: standin.Sink, Queue: queue}}})
		}
	}
	return all
}

// stateful runs the clients of package standin, and resumes the calls that stall.
func (l load) stateful(ctx context.Context) {
	c := l.connect()
	defer c.Close()
	defer l.startWatchers(ctx, c)()
	defer l.startSubscribers(ctx)()
	var clients sync.WaitGroup
	for i := range l.flow.Stateful {
		clients.Go(func() { l.scenarios(ctx, i) })
	}
	for i := range l.flow.Readers {
		clients.Go(func() { l.readAccounts(ctx, i) })
	}
	if l.flow.Shards > 1 {
		clients.Go(func() { l.moveActors(ctx) })
		clients.Go(func() { l.moveKeys(ctx) })
	}
	finished := make(chan struct{})
	go func() {
		clients.Wait()
		time.Sleep(time.Until(l.until.Add(stallsEnd)))
		close(finished)
	}()
	for last := false; !last; resumeStalled(ctx, c) {
		select {
		case <-finished:
			last = true
		case <-time.After(resumeEvery):
		}
	}
}

func resumeStalled(ctx context.Context, c *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, steerTimeout)
	defer cancel()
	page, _ := c.ListCalls(ctx, &messages.ListCallsRequest{Stalled: true}) // the next round tries again
	for _, call := range page.GetCalls() {
		if !call.Kind.Durable() {
			remedy(ctx, c, call.Id)
			continue
		}
		twin.Note(fmt.Sprintf("stalled %s %s", call.GetId(), call.GetStalled()))
		_, _ = c.ResumeWorkflow(ctx, call.GetId())
	}
}

// remedy retries or fails a stalled call. If the request fails, the next round tries again.
func remedy(ctx context.Context, c *client.Client, id string) {
	var err error
	if rand.IntN(3) == 0 {
		_, err = c.ResolveCall(ctx, &messages.ResolveCallRequest{Id: id, Fail: true})
	} else {
		_, err = c.RetryStalled(ctx, []string{id})
	}
	twin.Note(fmt.Sprintf("remedied %s %s", id, outcome("", err)))
}

// scenarios runs one scenario after another, and waits for the calls of each.
func (l load) scenarios(ctx context.Context, caller int) {
	c := l.connect()
	defer c.Close()
	rng := rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64()))
	for n := 0; (l.calls == 0 || n < l.calls) && time.Now().Before(l.until); n++ {
		actions := standin.Scenario(rng)
		switch {
		case l.flow.Outages:
			actions = standin.OutageScenario(rng)
		case l.flow.Matches || rng.IntN(matchOneIn) == 0:
			actions = standin.MatchScenario(rng)
		}
		ids := make([]string, len(actions))
		var readers sync.WaitGroup
		for i, a := range actions {
			time.Sleep(a.After)
			if a.Verb != standin.Submit && a.Verb != standin.SubmitBatch {
				steer(ctx, c, a, ids[a.Call])
				continue
			}
			paused := slices.ContainsFunc(actions, func(other standin.Action) bool { return other.Verb == standin.Pause && other.Call == i })
			for _, id := range submit(ctx, c, a, fmt.Sprintf("s%d-%d-%d", caller, n, i)) {
				ids[i] = id
				readers.Go(func() { l.read(ctx, c, a.Target, id, paused) })
			}
		}
		readers.Wait()
		l.think(scenarioPause)
	}
}

// submit submits an action's calls, and returns the IDs of those that were accepted.
func submit(ctx context.Context, c *client.Client, a standin.Action, key string) (ids []string) {
	data := dataOf(a)
	runTags := standin.RunTags(key).GetPairs()
	twin.Note("submitting " + key)
	if a.Verb == standin.Submit {
		m := &messages.RunRequest{Socket: a.Target, Data: &data[0], Id: key, Delay: a.Delay, Tags: a.Tags, Policy: a.Policy, RunTags: runTags, WaitFull: true}
		r, err := c.Submit(ctx, m)
		if err != nil {
			twin.Note(fmt.Sprintf("unknown %s %v", key, kind(err)))
			return nil
		}
		twin.Note(fmt.Sprintf("accepted %s %s", key, r.GetId()))
		acceptedKeys.addCall(key, m)
		return []string{r.GetId()}
	}
	if rand.IntN(laneOneIn) == 0 {
		return sendLane(ctx, c, a.Target, key, data, a.Policy)
	}
	r, err := c.SubmitBatch(ctx, &messages.SubmitBatchRequest{Socket: a.Target, Data: data, Id: key, Policy: a.Policy, RunTags: runTags})
	if messages.CodeOf(err) == messages.ErrorCode_SPREAD_CLASS { // as the SDKs do
		return sendLane(ctx, c, a.Target, key, data, a.Policy)
	}
	if err != nil {
		twin.Note(fmt.Sprintf("unknown %s %v", key, kind(err)))
		return nil
	}
	first, err := messages.ParseCallID(r.GetFirst())
	if err != nil {
		panic(err) // the node returned an invalid ID
	}
	for i := range data {
		ids = append(ids, first.At(i).String())
		twin.Note(fmt.Sprintf("accepted %s.%d %s", key, i, ids[i]))
	}
	return ids
}

// dataOf returns the arguments of each of an action's calls as JSON.
func dataOf(a standin.Action) (data []string) {
	for _, call := range a.Calls {
		data = append(data, "["+string(bytes.Join(call.Positional, []byte(",")))+"]")
	}
	return data
}

// steer performs an action that submits no call. The checkers read its effect from the logs.
func steer(ctx context.Context, c *client.Client, a standin.Action, id string) {
	ctx, cancel := context.WithTimeout(ctx, steerTimeout)
	defer cancel()
	var err error
	data := strconv.Quote(a.Answer)
	answer := &messages.AnswerRequest{Id: id, Event: a.Target, AnswerId: a.Answer, Data: &data}
	switch a.Verb {
	case standin.Deploy:
		_, err = c.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: a.Target, Fields: []string{"processor.commit"}, SkipCanary: true,
			Object: &messages.Object{Spec: &messages.Object_Processor{Processor: &messages.Processor{Commit: standin.Commit(rand.IntN(1e6))}}}})
	case standin.Canary:
		p := &messages.Processor{Commit: standin.CanaryCommit(rand.Uint64(), a.Broken), Canary: standin.CanarySetting}
		err = deployCanary(ctx, c, a.Target, p)
	case standin.Rollback:
		_, err = c.Control(ctx, a.Target, "rollback")
	case standin.Cancel:
		_, err = c.Cancel(ctx, id, "cancelled by the sender")
	case standin.ForceCancel:
		_, err = c.ForceCancel(ctx, id, "cancelled by the sender")
	case standin.Answer:
		_, err = c.Answer(ctx, answer)
	case standin.Ask:
		_, err = c.AskEvent(ctx, answer)
	case standin.AnswerAll:
		err = c.AnswerSocket(ctx, &messages.AnswerSocketRequest{Socket: a.Socket, Tags: a.Tags, Event: a.Target, AnswerId: a.Answer, Data: &data})
	case standin.AnswerMatch:
		err = c.AnswerSocket(ctx, &messages.AnswerSocketRequest{Socket: a.Socket, Match: &a.Match, Event: a.Target, AnswerId: a.Answer, Data: &data})
	case standin.Pause:
		_, err = c.PauseWorkflow(ctx, id)
	case standin.Resume:
		_, err = c.ResumeWorkflow(ctx, id)
	case standin.Upgrade:
		_, err = c.UpgradeCall(ctx, id, steerTimeout)
	}
	twin.Note(fmt.Sprintf("steered %s %s %s", a.Verb, dash(id), outcome("", err)))
}

// deployCanary names the processor's version. Otherwise a request that is sent again could deploy a
// rejected commit twice.
func deployCanary(ctx context.Context, c *client.Client, name string, p *messages.Processor) error {
	before, err := c.Get(ctx, messages.Kind_KIND_PROCESSOR, name)
	if err != nil {
		return err
	}
	_, err = c.Update(ctx, &messages.UpdateRequest{Kind: messages.Kind_KIND_PROCESSOR, Name: name, Fields: []string{"processor.commit", "processor.canary"},
		Expect: before.Object.Version, Object: &messages.Object{Spec: &messages.Object_Processor{Processor: p}}})
	return err
}

// read waits for a call's items and its end. A pause may arrive after the request that resumes it,
// so a call that was paused is resumed until it has ended.
func (l load) read(ctx context.Context, c *client.Client, socket, id string, paused bool) {
	for paused && ctx.Err() == nil {
		if info, err := c.Result(ctx, id, resumeEvery); errors.Is(err, messages.NotFound) || info.GetFinished() != 0 {
			break
		}
		steer(ctx, c, standin.Action{Verb: standin.Resume}, id)
	}
	if socket == standin.Export || socket == "shop.saga" {
		readItems(ctx, c, id)
	}
	l.look(ctx, c, id)
}

func readItems(ctx context.Context, c *client.Client, id string) {
	var items []string
	for item, err := range c.Items(ctx, id, 0) {
		if err != nil {
			twin.Note(fmt.Sprintf("unread %s %v", id, kind(err)))
			return
		}
		items = append(items, string(item))
	}
	twin.Note(strings.Join(append([]string{"items", id}, items...), " "))
}
