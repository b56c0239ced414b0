package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// An external node loads its app once, in a trial without a time limit. That worker then waits for the
// first slot that needs one, however late the node's version becomes current.

func (e *environment) isExternal() bool { return messages.IsVersion(e.key.commit) }

// load starts the first worker of an external node. keep reports whether a slot can use that worker.
func (b *builder) load(ctx context.Context, e *environment, env messages.Environment) (worker *prestarted, keep bool, err error) {
	sharing := e.job(env).firstSharing(b.cpus)
	if env.App != messages.AppCelery { // every process of a shared pool would send worker_ready
		env.Sharing = sharing
	}
	ended := b.onLoad()
	var output string // of a worker that has exited; the node has already printed it
	if worker, err = awaitImport(ctx, b.workers, env, nil); err != nil && ctx.Err() != nil {
		err = fmt.Errorf("load the app: %w", ctx.Err())
	} else if exit := new(messages.Error); errors.Is(err, messages.Invalid) && errors.As(err, &exit) && exit.Op == startWorkerOp {
		if _, output, _ = strings.Cut(exit.Reason, "\n"); env.Language == messages.Go {
			err = fmt.Errorf("%s ended before flow.Main was ready: %s", env.Interpreter, exit.Reason)
		}
	}
	shown := err
	if output != "" {
		summary, _, _ := strings.Cut(err.Error(), "\n")
		shown = fmt.Errorf("%s; see its output above", summary)
	}
	if ended(shown); err == nil { // no spawn command shows these
		for _, warning := range slices.Concat(env.Notes, worker.loaded.Parsed.GetWarnings()) {
			b.system.Log.Warn("the app has a warning", "warning", warning)
		}
	}
	return worker, env.Sharing == sharing, err
}

// keptWorker returns the worker of an external node's trial, or nil. It stops a worker that the job's
// slots cannot use any more.
func (e *environment) keptWorker(j *job, cpus int) *prestarted {
	if !e.isExternal() || e.warm == nil {
		return nil
	}
	if !e.warm.suits(j.firstSharing(cpus)) && e.environment.App != messages.AppCelery {
		e.warm.drop()
	}
	return e.warm
}
