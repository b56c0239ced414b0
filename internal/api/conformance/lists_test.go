package conformance

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/elasticcode/flow/messages"
)

const (
	inlineSize = 250_000                   // Six such rows exceed a page of 1 MiB.
	storedSize = messages.MaxInline + 1000 // Such a value is stored outside its record.
	paging     = "rows: $rows, page_token: $cursor}"
)

// pagedLists describes the lists. Each name starts with its method. Some lists span both partitions, or are
// mixed with rows that the requests do not select.
func pagedLists() map[string]pagedList {
	calls := rowsFrom("$row.id", `slots idle`, `
		row = Tasks/Run {socket: $processor.echo, data: [$value], tags: k=v}
		Tasks/Run {socket: shop.echo}`)
	actors := rowsFrom("$row.actor_id", `sockets shop.Cart.put idle.Cart.put`, `
		row = Actors/Set {class: shop.Cart, actor_id: a$i, state: {n: $half, v: $value}}
		Actors/Set {class: idle.Cart, actor_id: b$i, state: {n: $half}}`)
	const put = `
		Tasks/Run {socket: shop.Cart.put, data: [ada, $i, $value]}
		Tasks/Run {socket: shop.Cart.put, data: [bob, b$i, 0]}`
	return map[string]pagedList{
		"Tasks/ListCalls": {fill: calls, rows: "calls", key: "id", total: true, largeSize: inlineSize, largeCount: 8, hasValue: true,
			forward:  []string{"{tags: k=v, ascend: true, results: true, " + paging, "{tags: k=v, ascend: true, rows: $rows, page: $page}"},
			backward: []string{"{tags: k=v, inputs: true, " + paging, "{tags: k=v, roots: true, " + paging, "{tags: k=v, states: finished, rows: $rows, page: $page}"}},
		"Tasks/ListCalls of a run": callsWith(rowsFrom("$row.id", "run = Tasks/Run {socket: shop.echo}", `
			row = Tasks/Submit {socket: $processor.echo, data: [$value], tracking: $run.id, delay: 3600000}`), "tracking: $run.id, unfinished: true", "states: queued"),
		"Tasks/ListCalls of a batch": callsWith(batch, "socket: shop.echo", "name: shop.echo", "no_steps: true"),
		"Tasks/ListCalls of workflows": callsWith(rowsFrom("$row.id", "", `
			row = Tasks/Submit {workflow: {pipeline: [{event: go}, $processor.echo]}, data: [$value]}`), "workflows: true", "awaiting: true"),
		"Tasks/ListCalls of durable calls": callsWith(rowsFrom("$row.id", "sockets shop.order shop.price", `
			row = Tasks/Submit {socket: shop.order, data: [$value]}`), "durable: true", "durable: true, awaiting: true, approvals: true"),
		"Tasks/ListCalls of stalled calls": callsWith(rowsFrom("$row.id", "sockets shop.fails idle.fails \n slots idle", `
			row = Tasks/Submit {socket: $processor.fails, data: [$value], tags: k=v, policy: {after_retries: stall}}
			Tasks/Submit {socket: shop.echo, tags: k=v}`), "stalled: true", "stalled: true, tags: k=v"),
		"Tasks/FindCalls": {fill: calls, rows: "calls", key: "id", largeSize: inlineSize, hasValue: true,
			backward: []string{"{text: xxxx, " + paging, "{tags: k=v, " + paging}},
		"Tasks/ListDead": {rows: "letters", key: "call.id", largeSize: storedSize,
			fill: rowsFrom("$row.id", "sockets shop.fails idle.fails \n slots idle", `
				row = Tasks/Run {socket: $processor.fails, data: [$value]}`),
			backward: []string{"{" + paging, "{type: ValueError, " + paging}},
		"Tasks/ListErasures": {rows: "erasures", key: "id", largeSize: 200, hasValue: true,
			fill: rowsFrom("$row.id", "", `
				call = Tasks/Run {socket: shop.echo}
				row = Tasks/Erase {ids: $call.id, reason: $value}`),
			backward: []string{"{" + paging}},
		"Tasks/Results": {fill: batch, rows: "calls", key: "id", next: bitmapOf("calls.id"),
			largeSize: inlineSize, largeCount: messages.MaxSome/inlineSize + 2, splits: true, hasValue: true,
			forward: []string{"{first: $batch.first, count: $count, known: $cursor}"}},
		"Tasks/Wait": {fill: batch, rows: "results.calls", key: "id", next: bitmapOf("results.calls.id"),
			largeSize: inlineSize, largeCount: messages.MaxSome/inlineSize + 2, splits: true, hasValue: true,
			forward: []string{"{items: {id: $batch.first, count: $count, known: $cursor}}"}},
		"Workflows/Members": {fill: members, rows: "members", key: "result", next: bitmapOf("members.result"), unordered: true, largeSize: storedSize, splits: true,
			forward: []string{"{id: $flow.id, known: $cursor}"}},
		"Objects/List": {rows: "objects", key: "name", total: true, largeSize: 4000, hasValue: true,
			fill: rowsFrom("$row.object.name", "Objects/Create {object: {kind: KIND_QUEUE, name: q, queue: {}}}", `
				row = Objects/Create {object: {kind: KIND_SOCKET, name: s$i, socket: {processor: $processor, queue: q, function: echo, description: $value}}}
				Objects/Create {object: {kind: KIND_SOCKET, name: s$i-other, socket: {processor: shop, queue: shop-queue, function: echo}}}`),
			forward: []string{"{kind: KIND_SOCKET, filter: queue=q, " + paging}},
		"Objects/ListSchedules": {rows: "schedules", key: "name", unordered: true, largeSize: 16_000, hasValue: true,
			fill: rowsFrom("$row.name", "", `
				row = Objects/SetSchedule {socket: $processor.echo, name: s$i, cron: "0 0 1 6 *", data: [$value]}`),
			forward: []string{"{named: true, " + paging}},
		"Objects/ReadRepository": {rows: "commits", key: "hash", next: parentCommit, largeSize: inlineSize, splits: true, hasValue: true,
			fill: rowsFrom("$row.commit", "row = Objects/CommitFiles {repository: r, files: {name: a.py}} \n root = Objects/ReadRepository {repository: r}", `
				row = Objects/CommitFiles {repository: r, parent: $row.commit, files: {name: a.py, text: $value $i}}`),
			backward: []string{"{repository: r, until: $root.commits.hash, rows: $rows, from: $cursor}"}},
		"Access/ListAudit": {rows: "changes", key: "name", largeSize: 78, hasValue: true,
			fill: rowsFrom("$row.object.name", "", `
				row = Objects/Create {object: {kind: KIND_ROLE, name: $value$i, role: {}}}
				Objects/Create {object: {kind: KIND_QUEUE, name: q$i, queue: {}}}`),
			backward: []string{"{kind: KIND_ROLE, " + paging}},
		"Mailboxes/List": {rows: "mailboxes", key: "key", unordered: true, largeSize: messages.MaxMailboxKey - 2,
			fill:    rowsFrom("$value$i", "sockets idle.Cart.put", `Tasks/Submit {socket: idle.Cart.put, data: [$value$i, 1, 1]}`),
			forward: []string{"{socket: idle.Cart.put, " + paging}},
		"Limits/List": {rows: "keys", key: "key", unordered: true, largeSize: messages.MaxMailboxKey - 2,
			fill: rowsFrom("$value$i", "", `
				Limits/Update {processor: shop, name: llm, key: $value$i, paused: true}
				Limits/Update {processor: shop, name: mail, key: $i, paused: true}`),
			forward: []string{"{processor: shop, name: llm, " + paging}},
		"Actors/List": {fill: actors, rows: "actors", key: "actor_id", unordered: true, total: true, largeSize: inlineSize, splits: true, hasValue: true,
			forward: []string{"{class: shop.Cart, state: true, " + paging, "{class: shop.Cart, " + paging}},
		"Actors/Find": {fill: actors, rows: "actors", key: "actor_id", largeSize: inlineSize, splits: true, hasValue: true,
			forward:  []string{"{class: shop.Cart, where: {attribute: n}, state: true, " + paging, "{class: shop.Cart, where: {attribute: n, start: '\"0\"'}, " + paging},
			backward: []string{"{class: shop.Cart, where: {attribute: n}, state: true, reverse: true, " + paging}},
		"Actors/ReadMap": {fill: rowsFrom(`"$i"`, "sockets shop.Cart.put", put), rows: "entries", key: "key", next: lastMapKey, largeSize: 60_000, splits: true, hasValue: true,
			forward:  []string{"{class: shop.Cart, actor_id: ada, range: {map: lines, limit: $rows, after: $cursor}}"},
			backward: []string{"{class: shop.Cart, actor_id: ada, range: {map: lines, limit: $rows, after: $cursor, reverse: true}}"}},
		"Actors/Watch": {fill: rowsFrom(`["$i","$value"]`, "sockets shop.Cart.put", put), rows: "notifications", key: "value", first: "0", next: nextNotification, largeSize: 60_000, splits: true,
			forward: []string{"{class: shop.Cart, actor_id: ada, offset: $cursor, timeout: 1}"}},
		"Generators/Items": {rows: "items", first: "0", next: nextItem, largeSize: inlineSize, splits: true,
			fill:    rowsFrom(`[$i,"$value"]`, "sockets shop.items \n call = Tasks/Run {socket: shop.items, positional: [$count, '\"$value\"']}", ""),
			forward: []string{"{id: $call.id, offset: $cursor}"}},
		"Journals/Get": {fill: turns, rows: "turns", key: "number", first: "1", next: nextTurn, largeSize: inlineSize, splits: true, hasValue: true,
			forward: []string{"{id: $call.id, rows: $rows, from_turn: $cursor}"}},
		"Recordings/Get": {fill: turns, rows: "turns", key: "number", first: "1", next: nextTurn, largeSize: inlineSize, splits: true, hasValue: true,
			forward: []string{"{id: $call.id, from_turn: $cursor}"}},
	}
}

// callsWith describes lists of calls in both directions. Each kind of filter reads another index.
func callsWith(fill func(*network, int) []string, filters ...string) pagedList {
	list := pagedList{fill: fill, rows: "calls", key: "id", total: true, largeSize: storedSize}
	for _, filter := range filters {
		list.forward = append(list.forward, "{ascend: true, "+filter+", "+paging)
		list.backward = append(list.backward, "{"+filter+", "+paging)
	}
	return list
}

// rowsFrom returns a function that runs the script setup once, and the script each for every row. The
// latter can use the row's number $i, $half of that number, and a $processor.
func rowsFrom(key, setup, each string) func(*network, int) []string {
	return func(n *network, count int) (keys []string) {
		n.constants["count"] = fmt.Sprint(count)
		n.doAll(setup)
		for i := range count {
			n.constants["i"], n.constants["half"] = fmt.Sprint(i), fmt.Sprint(i/2)
			n.doAll(strings.ReplaceAll(each, "$processor", []string{"shop", "idle", "idle"}[i%3]))
			keys = append(keys, n.expand(key))
		}
		return keys
	}
}

func (n *network) doAll(script string) {
	for line := range strings.Lines(strings.TrimSpace(script)) {
		n.do("%s", strings.TrimSpace(line))
	}
}

// turns gives a durable call one more turn for each row, after its first three.
func turns(n *network, count int) (numbers []string) {
	rowsFrom("", "sockets shop.order shop.price \n call = Tasks/Submit {socket: shop.order}", "Workflows/Answer {id: $call.id, event: note, data: [$value]}")(n, count)
	for i := range 3 + count {
		numbers = append(numbers, fmt.Sprint(i+1))
	}
	return numbers
}

// batch sends small arguments, because a batch has a size limit. Its calls return $value.
func batch(n *network, count int) (ids []string) {
	value := n.constants["value"]
	result := n.encode(value[:min(len(value), inlineSize)]) // The fake workers cannot upload a result.
	n.Finish = func(_ *messages.Start, done *messages.Complete) { done.Result = result }
	n.constants["count"] = fmt.Sprint(count)
	first, err := messages.ParseCallID(n.text(n.do("batch = Tasks/SubmitBatch {socket: shop.echo, data: [%s]}", strings.Repeat("1,", count)), "first"))
	n.check(err)
	for i := range count {
		ids = append(ids, first.At(i).String())
	}
	return ids
}

// members leaves the last member unfinished, because a completed workflow has only its whole result.
func members(n *network, count int) []string {
	results := rowsFrom(`[$i,"$value"]`, "", "")(n, count)
	var steps string
	for i := range count {
		steps += fmt.Sprintf("{run: shop.echo, args: [[%d, $value]]}, ", i)
	}
	n.do("flow = Tasks/Submit {workflow: {parallel: [%s idle.echo]}}", steps)
	return results
}

// bitmapOf returns the cursors of a method that takes a bitmap of the known rows. The values at the path
// are the IDs of a batch's calls, or JSON arrays that start with the row's number.
func bitmapOf(path string) func(*network, *response) string {
	return func(n *network, page *response) string {
		count, _ := strconv.Atoi(n.constants["count"])
		known, _ := base64.StdEncoding.DecodeString(n.constants["cursor"])
		known = append(known, make([]byte, (count+7)/8-len(known))...)
		for _, text := range n.get(page, path) {
			var i int
			if _, err := fmt.Sscanf(text, "[%d,", &i); err != nil {
				id, _ := messages.ParseCallID(text)
				i = id.Index()
			}
			known[i/8] |= 1 << (i % 8)
		}
		for i := range count {
			if !messages.Known(known).Has(i) {
				return base64.StdEncoding.EncodeToString(known)
			}
		}
		return ""
	}
}

func nextTurn(n *network, page *response) string { return n.text(page, "next_turn") }

func nextItem(n *network, page *response) string {
	if n.text(page, "ended") == "true" {
		return ""
	}
	return n.text(page, "next_offset")
}

func nextNotification(n *network, page *response) string {
	if n.get(page, "notifications") == nil {
		return ""
	}
	return n.text(page, "next_offset")
}

func lastMapKey(n *network, page *response) string {
	if n.text(page, "more") == "" {
		return ""
	}
	return last(n.get(page, "entries.key"))
}

func parentCommit(n *network, page *response) string { return last(n.get(page, "commits.parent")) }

func last(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return texts[len(texts)-1]
}
