package environments

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/elasticcode/flow/actors/agent/stagetest"
	"github.com/elasticcode/flow/internal/worker/contract"
	"github.com/elasticcode/flow/messages"
)

// refusingEngine prepares an environment in a container, whose worker then does not start.
type refusingEngine struct {
	Source
	afterStart error // what Prepare returns once a start has failed
	current    error
}

var errRefused = errors.New("the container did not start")

func (r *refusingEngine) Prepare(context.Context, *messages.Processor, func(string)) (messages.Environment, error) {
	return messages.Environment{Container: &messages.Container{}}, r.current
}

func (r *refusingEngine) Start(context.Context, messages.Environment, func(...contract.Event)) (contract.Worker, error) {
	r.current = r.afterStart
	return nil, errRefused
}

func TestAFailedTrialIsRetriedOnlyIfTheEngineIsDown(t *testing.T) {
	for _, outage := range []error{contract.ErrEngineDown, nil} {
		stagetest.Run(t, func(s *stagetest.Stage) {
			engine := &refusingEngine{afterStart: outage}
			b := NewBuilder(Config{System: s.System, Agent: s.Self(), Environments: engine, Workers: engine,
				Sharing: func(string, *messages.Processor, messages.Environment) (*messages.Sharing, bool) { return nil, false }})
			defer b.Stop()
			e := b.WantTried(trialObject())
			b.Start()
			synctest.Wait()
			for _, m := range s.TakeInbox() {
				if prepared, ok := m.(*Prepared); ok {
					b.Finish(prepared)
				}
			}
			if down := outage != nil; e.Failed != 1 || e.EngineDown != down || (e.notAgain != nil) != down || (e.Message == errRefused.Error()) == down {
				s.T.Errorf("with the outage %v: %+v", outage, e)
			}
		})
	}
}
