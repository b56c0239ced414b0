package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/elasticcode/flow/messages"
)

func TestLoopsRetrySoonAndCheckImmediatelyAfterAKick(t *testing.T) {
	type runner interface {
		Run(context.Context)
		Kick()
	}
	for name, create := range map[string]func(read func() error) runner{
		"align": func(read func() error) runner {
			return NewAlign(AlignConfig{
				Groups:     func() map[messages.GroupID]Configuration { return nil },
				Placements: func() ([]*messages.GroupPlacement, error) { return nil, read() },
			})
		},
		"host": func(read func() error) runner {
			return NewHost(HostConfig{Self: "a",
				Opened: func() map[messages.GroupID]uint64 { return map[messages.GroupID]uint64{messages.Meta: 1} },
				Placements: func(context.Context) ([]*messages.GroupPlacement, error) {
					return []*messages.GroupPlacement{{Replicas: replicas("a1v")}}, read()
				},
			})
		},
		"watch": func(read func() error) runner {
			config := (&metaWorld{unread: true}).watch().config
			config.Leads = func() bool { return read() != nil } // only the leader reads the model, and fails
			return NewWatch(config)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var checks timeline
			r := create(func() error {
				if checks.add(""); len(checks.events) <= 2 {
					return errInjected
				}
				return nil
			})
			time.AfterFunc(4*time.Second, r.Kick)
			r.Run(within(t, 5*time.Second))
			equal(t, name, checks.String(), "0s 250ms 500ms 3.5s 4s")
		})
	}
}
