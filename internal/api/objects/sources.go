package objects

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/elasticcode/flow/messages"
)

// reportTimeout limits the wait for a partition without a leader.
const reportTimeout = 3 * time.Second

// addSourceReports replaces sources with copies that have their current state.
func (o *Service) addSourceReports(ctx context.Context, sources []*messages.Object) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	byPartition := map[uint32][]*messages.Object{}
	for i, s := range sources {
		sources[i] = proto.CloneOf(s) // do not modify the model's copy
		partition := s.GetSource().Partition
		byPartition[partition] = append(byPartition[partition], sources[i])
	}
	var asking sync.WaitGroup
	for partition, all := range byPartition {
		asking.Go(func() { o.addReportsOf(ctx, partition, all) })
	}
	asking.Wait()
}

func (o *Service) addReportsOf(ctx context.Context, partition uint32, sources []*messages.Object) {
	var response *messages.QueryResponse
	var err error
	if o.QueryLeader != nil {
		response, err = o.QueryLeader(ctx, &messages.QueryRequest{Group: partition, Query: &messages.QueryRequest_Sources{Sources: &messages.SourcesQuery{}}})
	}
	for _, s := range sources {
		report := &messages.SourceReport{Source: s.Id, State: messages.SourceStarting}
		if err != nil {
			report.State, report.Reason = messages.SourceFailing, fmt.Sprintf("the leader of partition %d did not respond", partition)
		}
		for _, r := range response.GetSources() {
			if r.Source == s.Id {
				report = r
			}
		}
		s.GetSource().Report, s.Status, s.Message = report, report.State, report.Reason
	}
}
