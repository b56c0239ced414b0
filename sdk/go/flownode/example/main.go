// Command example is a shop with an HTTP server, a database pool, a task, an actor and a durable function.
// The same handlers run in every mode:
//
//	go run . -data ./flow                # as an embedded server
//	go run .                             # as an external node of FLOW_API, or of the servers on this machine
//	flow-node worker -- ./example -work  # in a worker process, without the HTTP server
//	go test .                            # with flowtest
//
// To place an order, run:
//
//	curl -d '{"sku": "tea", "count": 2}' localhost:8080/orders/1
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/elasticcode/flow/sdk/go/flow"
	"github.com/elasticcode/flow/sdk/go/flownode"
)

func main() {
	c := flownode.Config{Processor: "shop"}
	flag.StringVar(&c.Data, "data", "", "`directory` of an embedded server")
	flag.StringVar(&c.Release, "release", "", "`label` of this version")
	flag.StringVar(&c.Bind, "bind", "", "`address` of the node")
	flag.IntVar(&c.Port, "port", 0, "`port` of the node")
	flag.IntVar(&c.Expect, "expect", 0, "`number` of servers that bootstrap together")
	flag.StringVar(&c.SecretFile, "secret", "", "`file` with the network's secret")
	flag.Func("join", "`addresses` of the servers", func(list string) error { c.Join = strings.Split(list, ","); return nil })
	address := flag.String("http", "localhost:8080", "`address` of the shop")
	database := flag.String("db", "shop.db", "SQLite `file`")
	work := flag.Bool("work", false, "run only the handlers, in a process that a node has started")
	flag.Parse()

	db, err := openDatabase(*database)
	if err != nil {
		log.Fatal(err)
	}
	defer db.Close()
	if *work {
		flow.Main(handlers(db)...)
		return
	}
	// Records with the context of a call go to that call's log.
	slog.SetDefault(slog.New(flow.LogHandler(slog.NewTextHandler(os.Stderr, nil))))
	if err := serve(c, *address, handlers(db)); err != nil {
		log.Fatal(err)
	}
}

// serve runs the node and the HTTP server until SIGTERM, or until the node fails.
func serve(c flownode.Config, address string, handlers []flow.Handler) error {
	signalled, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	// The node has its own context, because it must outlast the requests that use it.
	ctx, stopNode := context.WithCancel(context.Background())
	defer stopNode()
	started := context.AfterFunc(signalled, stopNode)
	n, err := flownode.Start(ctx, c, handlers...)
	if started(); err != nil {
		return err
	}

	server := &http.Server{Handler: routes(n), ReadHeaderTimeout: 10 * time.Second}
	context.AfterFunc(signalled, func() {
		defer stopNode()
		limited, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		if err := server.Shutdown(limited); err != nil {
			slog.Warn("requests are still running", "error", err)
		}
	})
	go func() {
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			slog.Error("cannot serve the shop", "error", err)
			stopNode()
		}
	}()
	return n.Wait()
}

func routes(n *flownode.Node) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !n.Ready() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	mux.HandleFunc("POST /orders/{id}", func(w http.ResponseWriter, r *http.Request) {
		var order Order
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<10)).Decode(&order); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		order.ID = r.PathValue("id")
		// With the key, a repeated request returns the first one's result.
		receipt, err := Fulfil.Run(r.Context(), n.Client, order, flow.Key(order.ID))
		if err != nil {
			http.Error(w, err.Error(), http.StatusUnprocessableEntity)
			return
		}
		_ = json.NewEncoder(w).Encode(receipt) // the client may have gone away
	})
	return mux
}
