package traces

import (
	"cmp"
	"log/slog"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/elasticcode/flow/messages"
)

// sampler decides which traces are exported. The decision depends only on the call's trace, so
// all nodes with the same settings agree on it.
type sampler struct {
	parentBased bool    // a trace that a caller started keeps the caller's decision
	ratio       float64 // the share of the other traces
}

// samplerOf reads the values of OTEL_TRACES_SAMPLER and OTEL_TRACES_SAMPLER_ARG.
func samplerOf(name, argument string, log *slog.Logger) sampler {
	root, parentBased := strings.CutPrefix(cmp.Or(strings.ToLower(name), "parentbased_always_on"), "parentbased_")
	switch root {
	case "always_on":
		return sampler{parentBased, 1}
	case "always_off":
		return sampler{parentBased, 0}
	case "traceidratio":
		if ratio, err := strconv.ParseFloat(cmp.Or(argument, "1"), 64); err == nil && ratio >= 0 && ratio <= 1 {
			return sampler{parentBased, ratio}
		}
		log.Warn("ignoring a variable that is not a number from 0 to 1", "variable", "OTEL_TRACES_SAMPLER_ARG")
		return sampler{parentBased, 1}
	}
	log.Warn("ignoring an unsupported sampler", "sampler", name)
	return sampler{true, 1}
}

// span returns a call's position in its trace, with the sampling decision.
func (s sampler) span(c *messages.Call) messages.Span {
	span := messages.SpanOf(c)
	if !s.parentBased || len(c.Trace) == 0 {
		// The SDK's sampler compares the low bits of the ID, but those of a run's ID are not uniform.
		span.Sampled = float64(xxhash.Sum64(span.Trace)>>11)/(1<<53) < s.ratio
	}
	return span
}
