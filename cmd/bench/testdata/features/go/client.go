// This program has the functions of the benchmark "features". With the argument "client", it runs jobs
// instead. cmd/bench/features/program.go describes the protocol.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
)

const inFlight = 64

var (
	ctx    = context.Background()
	client *flow.Client
	orders []Order
	calls  []*flow.Call[string]
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T { check(err); return v }

// each counts the orders for which do returns the ID.
func each(do func(i int, o Order) string) int {
	var next, done atomic.Int64
	var all sync.WaitGroup
	for range inFlight {
		all.Add(1)
		go func() {
			defer all.Done()
			for i := int(next.Add(1) - 1); i < len(orders); i = int(next.Add(1) - 1) {
				if do(i, orders[i]) == orders[i].ID {
					done.Add(1)
				}
			}
		}()
	}
	all.Wait()
	return int(done.Load())
}

func socket(function string) flow.Socket[Order, string] {
	return flow.Socket[Order, string]("go." + function)
}

func enqueue(function string, options ...flow.Option) int {
	calls = make([]*flow.Call[string], len(orders))
	options = append(options, flow.Tag("customer", orders[0].Customer))
	return each(func(i int, o Order) string {
		calls[i] = must(socket(function).Enqueue(ctx, client, o, options...))
		return o.ID
	})
}

func live() (n int) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	actor, seen := orders[0].Customer, make(chan string)
	for range orders {
		go func() {
			for id, err := range Get.Live(ctx, client, actor, flow.None{}) {
				if ctx.Err() != nil {
					return
				}
				seen <- must(id, err)
			}
		}()
	}
	for range orders {
		<-seen
	}
	for _, o := range orders[:10] {
		must(Put.Run(ctx, client, actor, o))
		n = 0
		for range orders {
			if <-seen == o.ID {
				n++
			}
		}
	}
	return n
}

func job(name, argument string) (n int) {
	switch name {
	case "load":
		orders = nil
		check(json.Unmarshal(must(os.ReadFile(argument)), &orders))
		return len(orders)
	case "run":
		return each(func(_ int, o Order) string { return must(socket(argument).Run(ctx, client, o)) })
	case "enqueue":
		return enqueue(argument)
	case "delay":
		return enqueue(argument, flow.Delay(time.Hour))
	case "cancel":
		return each(func(i int, o Order) string { check(calls[i].Cancel(ctx, "")); return o.ID })
	case "answer":
		enqueue(argument)
		return each(func(i int, o Order) string { check(approved.Answer(ctx, client, calls[i].ID(), "yes")); return o.ID })
	case "put":
		return each(func(_ int, o Order) string { return must(Put.Run(ctx, client, o.ID, o)) })
	case "read":
		return each(func(_ int, o Order) string { return must(Get.Read(ctx, client, o.ID, flow.None{})) })
	case "live":
		return live()
	case "add":
		for chunk := range slices.Chunk(orders, 100) {
			n += must(Add.Run(ctx, client, orders[0].Customer, chunk))
		}
	case "scan":
		return len(must(Scan.Read(ctx, client, orders[0].Customer, flow.None{})))
	case "find":
		for _, err := range flow.FindActors[Account](ctx, client, "go.Account", flow.Lookup{Field: "customer", Equals: orders[0].Customer}) {
			check(err)
			n++
		}
	case "list":
		if argument == "echo" {
			return len(must(flow.Socket[[]Order, []Order]("go.echo").Run(ctx, client, orders)))
		}
		return len(must(flow.Socket[[]Order, []string]("go."+argument).Run(ctx, client, orders)))
	case "items":
		for item, err := range must(Export.Enqueue(ctx, client, orders)).Items(ctx, 0) {
			check(must(item, err).Decode(&Order{}))
			n++
		}
	case "bytes":
		return len(must(Stamp.Run(ctx, client, must(os.ReadFile(argument))))) >> 20
	case "file":
		r := must(client.Open(ctx, must(Inspect.Run(ctx, client, must(flow.LocalFile(argument))))))
		defer r.Close()
		saved := must(os.Create(argument + ".copy"))
		defer saved.Close()
		return int(must(io.Copy(saved, r)) >> 20)
	case "publish":
		return each(func(_ int, o Order) string { check(flow.Topic[Order](argument).Send(ctx, client, o)); return o.ID })
	case "announce":
		for _, o := range orders[:10] {
			check(flow.Topic[Order](fmt.Sprint("subscribers.", len(orders))).Send(ctx, client, o))
		}
		return len(orders)
	}
	return n
}

func main() {
	if !slices.Contains(os.Args, "client") {
		flow.Main(handlers()...)
		return
	}
	client = must(flow.NewClient(flow.Config{}))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		name, argument, _ := strings.Cut(lines.Text(), " ")
		fmt.Println(job(name, argument))
	}
}
