package objects

import (
	"context"
	"slices"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/internal/api/target"
	"github.com/elasticcode/flow/internal/state/kv"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/messages"
)

// checkTickData rejects schedule data that the function does not accept, because no tick would create
// a call. find returns the socket and its data, or nil to leave the error to the model.
func (o *Service) checkTickData(ctx context.Context, op string, find func(kv.View) (*target.Socket, string)) error {
	bounded, cancel := context.WithTimeout(ctx, rpc.Patience)
	defer cancel()
	return o.reads.Latest(bounded, nil, func(view kv.View, _ uint64) error {
		to, data := find(view)
		return checkTick(op, to, data)
	})
}

func checkTick(op string, to *target.Socket, data string) error {
	if to == nil {
		return nil
	}
	args, err := target.TickArguments(to.Schedule(data), 0)
	if err != nil {
		return err
	}
	return target.CheckTick(op, to, args, data)
}

// checkTicks calls checkTickData for an update that starts a schedule or sets its data.
func (o *Service) checkTicks(ctx context.Context, op string, m *messages.UpdateRequest) error {
	s, newData := m.Object.GetSocket(), slices.Contains(m.Fields, "socket.schedule_data")
	if !(newData && s.GetScheduleData() != "" || slices.Contains(m.Fields, "socket.scheduled") && s.GetScheduled()) {
		return nil
	}
	return o.checkTickData(ctx, op, func(view kv.View) (*target.Socket, string) {
		if newData {
			return target.Read(view, m.Name), s.GetScheduleData()
		}
		stored, _ := model.Get(view, messages.Kind_KIND_SOCKET, m.Name)
		return target.Read(view, m.Name), stored.GetSocket().GetScheduleData()
	})
}
