package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/sim/chaos"
)

const scrubName = "scrub"

// ScrubLoad fills one node's store, and compares the call rate with and without a scrub. A node starts
// its scrub only after ten minutes, so each round restarts it, with or without that delay.
func ScrubLoad(ctx context.Context, o harness.Options, dir string, r *report.Report) error {
	if !o.Requests(scrubName) {
		return nil
	}
	o.Flags = append(slices.Clone(o.Flags), "--partitions=1") // the load then writes beside the stored calls
	w, err := harness.StartNetwork(ctx, o, filepath.Join(dir, scrubName), 1)
	if err != nil {
		return err
	}
	defer w.Close()
	_, err = fillStore(ctx, w, o.Scrubbed)
	if err := errors.Join(err, keep(ctx, w, harness.SocketEcho, purgeKept)); err != nil {
		return err
	}
	echoUnique(ctx, w, harness.SocketEcho, purgePayload, o.Each) // lets the compactions of the fill finish
	rates, env, verified := map[bool][]float64{}, w.Nodes[0].Env, 0.0
	for _, scrubbing := range []bool{false, true, true, false, false, true} {
		if w.Nodes[0].Env = env; scrubbing {
			w.Nodes[0].Env = append(slices.Clone(env), "FLOW_TEST_SCRUB_DELAY=1ms")
		}
		rate, bytes, err := scrubRound(ctx, o, w)
		if err == nil && (bytes > 0) != scrubbing {
			err = fmt.Errorf("the node verified %.0f bytes in a round with scrubbing=%t", bytes, scrubbing)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", scrubName, err)
		}
		report.Progress("%.0f calls per second while %.1f MB were verified", rate, bytes/1e6)
		rates[scrubbing], verified = append(rates[scrubbing], rate), verified+bytes
	}
	r.AddResource(1, "scrub, size of the store", float64(stateBytes(w))/1e6, "MB")
	r.AddResource(1, "scrub, verified during the load", verified/1e6, "MB")
	r.AddResource(1, "scrub, call rate", 100*harness.MedianOf(rates[true])/harness.MedianOf(rates[false]), "% of no scrub")
	return nil
}

// scrubRound restarts the node, and returns the call rate and the bytes that were verified meanwhile.
func scrubRound(ctx context.Context, o harness.Options, w *harness.Network) (rate, verified float64, err error) {
	node := w.Nodes[0]
	if err := errors.Join(node.Stop(), node.Start(), w.WaitReady(ctx, 0)); err != nil {
		return 0, 0, err
	}
	echoUnique(ctx, w, harness.SocketEcho, purgePayload, o.Each/4) // fills the caches
	before, err := scrubbedBytes(ctx, node)
	if err != nil {
		return 0, 0, err
	}
	f := echoUnique(ctx, w, harness.SocketEcho, purgePayload, o.Each)
	if f.Failed > 0 || f.Done == 0 {
		return 0, 0, fmt.Errorf("%d calls finished and %d failed: %s", f.Done, f.Failed, f.Error)
	}
	after, err := scrubbedBytes(ctx, node)
	return f.PerSec, after - before, err
}

var scrubMetric = regexp.MustCompile(`(?m)^flow_scrub_bytes_total (\S+)$`)

func scrubbedBytes(ctx context.Context, node *chaos.Node) (float64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+node.Address()+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	found := scrubMetric.FindSubmatch(text)
	if err != nil || found == nil {
		return 0, errors.Join(errors.New("the node does not report flow_scrub_bytes_total"), err)
	}
	return strconv.ParseFloat(string(found[1]), 64)
}
