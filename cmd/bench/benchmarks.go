package main

import (
	"context"

	"github.com/elasticcode/flow/cmd/bench/apps"
	"github.com/elasticcode/flow/cmd/bench/calls"
	"github.com/elasticcode/flow/cmd/bench/harness"
	"github.com/elasticcode/flow/cmd/bench/python"
	"github.com/elasticcode/flow/cmd/bench/report"
	"github.com/elasticcode/flow/cmd/bench/storage"
	"github.com/elasticcode/flow/cmd/bench/topology"
	"github.com/elasticcode/flow/cmd/bench/yardstick"
)

// benchmarks lists all benchmarks in the order in which they run. Each gets the run's directory, and
// does nothing unless the options select it.
var benchmarks = []func(context.Context, harness.Options, string, *report.Report) error{
	yardstick.Measure,
	calls.Networks,
	apps.OrderLoads,
	apps.Restate,
	apps.LiveActors,
	apps.ActorWrites,
	apps.RememberedIDs,
	apps.KeyedCalls,
	apps.SharedLimits,
	apps.StoredBatches,
	apps.CostRates,
	apps.Soak,
	python.Client,
	python.Callers,
	python.Options,
	python.RunTags,
	python.Spellings,
	python.Memory,
	python.Editions,
	python.TypedCalls,
	calls.Neighbours,
	calls.WatchedMap,
	storage.ContinuousBackup,
	storage.PurgeLoad,
	storage.ScrubLoad,
	calls.NamedSchedules,
	apps.Burst,
	apps.PinnedCalls,
	apps.DurableLoads,
	apps.ActorCosts,
	apps.GoFunctions,
	apps.Saves,
	apps.WaitingCalls,
	apps.OtherModule,
	apps.ExpressionLoads,
	calls.KafkaSource,
	apps.Replay,
	apps.Matches,
	apps.Topics,
	apps.StepLoads,
	apps.StoredMaps,
	python.CeleryLoads,
	python.CeleryCosts,
	python.ColdEnvironments,
	storage.BlobLoads,
	topology.IdleFleet,
	topology.TunnelLoads,
	python.ExternalLoads,
	python.QueueLoads,
	storage.Waiting,
	apps.AtRest,
	storage.Finished,
	calls.Overload,
	storage.PowerLoss,
	calls.MoreSockets,
	calls.MoreProcessors,
	calls.MorePartitions,
	topology.SixServers,
	topology.NineServers,
	topology.TopicShards,
	topology.MovingActors,
	topology.BusyProcessors,
	topology.OneBusyShard,
	topology.LimitAcrossShards,
	topology.BurstAtHome,
	topology.LostShard,
	topology.AnswerLatency,
	calls.Backlog,
	apps.AgentChat,
}
