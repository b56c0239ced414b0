package main

import (
	"path/filepath"
	"time"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/sim"
)

// mutation is a mistake, and how it is looked for: in the tests of a package, or
// in simulated worlds.
type mutation struct {
	bug plant.Bug

	pkg, test string // the tests; empty: in worlds
	story     bool   // the tests are no random walks

	faults []string
	points []string      // of package buggify
	nodes  int           // 0: 3
	calls  int           // of each caller; 0: as many as the time allows
	during time.Duration // in which there are calls; 0: usual
	corpus string        // file of sim/corpus: its run, with other seeds, in place of all that
	seeds  int           // most that it may take; 0: most

	workload string // if set, the search uses the seeds for which a swarm runs this workload
}

// Ways to look for a mistake.
const (
	walks   = "walks"   // random steps of the pure machines, against an oracle
	stories = "stories" // tests of one package
	worlds  = "worlds"  // whole nodes, simulated
)

func (m mutation) way() string {
	switch {
	case m.pkg == "":
		return worlds
	case m.story:
		return stories
	}
	return walks
}

// Limits of a search.
const (
	mostSeeds = 20
	mostWalks = 3000
	usualTime = 6 * time.Second
)

func (m mutation) most() int {
	switch {
	case m.seeds > 0:
		return m.seeds
	case m.way() == walks:
		return mostWalks
	case m.story:
		return 1
	}
	return mostSeeds
}

// options are those of one world.
func (m mutation) options(seed uint64) (o sim.Options, err error) {
	if m.workload != "" {
		swarm := sim.Swarm{Base: sim.Options{For: time.Minute, Faults: sim.Kinds(), Buggify: sim.Points(), Snapshot: sim.DefaultSnapshot}}
		seed, err = sim.FocusedSeed(m.workload, seed-1)
		return swarm.Options(seed), err
	}
	if m.corpus != "" {
		o, err = sim.ReadOptions(filepath.Join("sim", "corpus", m.corpus))
		o.Seed = seed
		return o, err
	}
	o = sim.Options{Seed: seed, Nodes: 3, For: sim.Settle + usualTime, Calls: m.calls, Snapshot: sim.DefaultSnapshot, Faults: m.faults, Buggify: m.points}
	if o.Faults == nil {
		o.Faults = []string{}
	}
	if m.nodes > 0 {
		o.Nodes = m.nodes
	}
	if m.during > 0 {
		o.For = sim.Settle + m.during
	}
	return o, nil
}

const (
	flowWalk  = "TestPlugsAndGatesDoWhatTheOracleSays"
	aloneWalk = "TestMachineDoesWhatTheOracleSays"
	modelWalk = "TestRandomCommandsAgreeWithTheOracle"

	workflowWalk = "TestWorkflowResultsMatchTheirSteps"
	statefulWalk = "TestStatefulCallsKeepTheirGuarantees"
	orderWalk    = "TestRepeatedRepairsChargeEachOrderOnce"
	metricsWalk  = "TestMetricRowsSumToTheCompletions"

	socketSinkWalk = "TestSocketSinkMakesOneCallForEachMatchingEnd"
)

// mutations are all there are.
func mutations() []mutation {
	return []mutation{
		{bug: plant.AckBeforeFsync, faults: []string{"kill"}},
		{bug: plant.ApplyTwice, faults: []string{"kill"}},
		{bug: plant.SnapshotNoDedup, faults: []string{"kill", "partition"}, during: 15 * time.Second},
		{bug: plant.SnapshotNoTimers, faults: []string{"kill", "partition"}, during: 15 * time.Second},
		{bug: plant.StaleRead, workload: "model"},
		{bug: plant.ReadSkipsIndex, workload: "reads"},
		{bug: plant.ReadUncommitted, workload: "reads"},
		{bug: plant.CommitPastEnd, points: []string{"slow-request"}},
		{bug: plant.ChangeSentEarly, corpus: "early-change.json"},
		{bug: plant.StallIgnored, corpus: "hung-disk.json"},
		{bug: plant.DoubtIgnored, corpus: "long/tail.json"},
		{bug: plant.WatchdogOff, corpus: "long/mtu.json"},
		{bug: plant.LeapBelieved, corpus: "long/leap.json"},
		{bug: plant.WentBack, corpus: "rollback.json"},
		{bug: plant.DamagedLeads, corpus: "long/decay-two.json"},
		{bug: plant.RepairsOverlap, corpus: "long/decay-five.json"},
		{bug: plant.VotersUnverified, corpus: "latent.json"},
		{bug: plant.ServesWhileForming, corpus: "expect.json"},
		{bug: plant.ReceiptIgnoresOldData, corpus: "decay.json"},
		{bug: plant.OutboxLeftBehind, faults: []string{"transfer", "kill"}},
		{bug: plant.StartsNotSent, workload: "leases"},
		{bug: plant.TimersNotSet, workload: "timers"},
		{bug: plant.SlotIgnoresPin, workload: "deployments"},
		{bug: plant.CancelUnfenced},
		{bug: plant.ReusedAttempt},
		{bug: plant.CreditTwice},
		{bug: plant.RequeueDropped, faults: []string{"kill"}},
		{bug: plant.SecondLeaseForgotten, corpus: "wide.json"},
		{bug: plant.TooManySlots, faults: []string{"kill"}},
		{bug: plant.PlugsTwice},
		{bug: plant.ErrorOnSuccess},
		{bug: plant.LIFOGate, workload: "gates"},
		{bug: plant.OrderedTwo, workload: "gates"},
		{bug: plant.CutResult},
		{bug: plant.OneTaker, workload: "queues"},
		{bug: plant.MapOrder, workload: "queues"},

		{bug: plant.RepeatedMessage, pkg: "internal/state/outbox", test: "TestEachMessageCountsOnceAndInOrder", seeds: 300},
		{bug: plant.SharedAnswer, pkg: "raftstore", test: "TestManyCallersShareEntriesAndGetTheirOwnResults", story: true},
		{bug: plant.LogCutTooFar, pkg: "raftstore", test: "TestEntryThatTheStateStandsAtIsKept", story: true},
		{bug: plant.MissingReplicaIsNew, pkg: "raftstore", test: "TestListedReplicaIsNeverCreatedAgain", story: true},
		{bug: plant.ScrubSkipsFiles, pkg: "raftstore", test: "TestScrubReadsEveryFileThatAStartNeeds", story: true},
		{bug: plant.OldDamageStops, pkg: "raftstore", test: "TestDamagedAppliedEntryIsReplacedByASnapshotAndThenDropped", story: true},
		{bug: plant.LogEndIgnored, pkg: "raftstore", test: "TestLogThatLostItsLastAcknowledgedEntryIsDamaged", story: true},
		{bug: plant.ForgetVote, pkg: "raftstore", test: "TestVoteIsOneWrite", story: true},
		{bug: plant.HeardNotKept, pkg: "cluster/identity", test: "TestLogRollbackIsDetected", story: true},
		{bug: plant.StandsUnasked, pkg: "raftstore", test: "TestOneBrokenLinkDoesNotDeposeLeader", story: true},
		{bug: plant.BackupWithoutLease, pkg: "internal/archive/backup", test: "TestBackupHasBlobsThatAreReleasedWhileItRuns", story: true},
		{bug: plant.StatesAsRead, pkg: "internal/archive", test: "TestGroupsCopiedAtDifferentMomentsFit", story: true},
		{bug: plant.ShorterCopy, pkg: "internal/archive/restore", test: "TestRecoveryUsesMostRecentCopy", story: true},
		{bug: plant.PromotedEarly, pkg: "cluster", test: "TestNoVoteBeforeTheNodeItselfIsCurrent", story: true},
		{bug: plant.OldReport, pkg: "internal/state/model", test: "TestNewBootStartsItsSlotsAgain", story: true},
		{bug: plant.UnitFreedBeforeExit, pkg: "actors/agent", test: "TestUnitsAreNeverOversubscribed", story: true},
		{bug: plant.CPUTwice, corpus: "long/crowded.json"},
		{bug: plant.CreditShut, corpus: "long/crowded.json"},
		{bug: plant.HolderMissed, corpus: "long/crowded.json"},
		{bug: plant.LimitNotKept, corpus: "long/crowded-faults.json"},
		{bug: plant.KeptLent, corpus: "long/crowded.json"},
		{bug: plant.WeightIgnored, corpus: "long/crowded.json"},
		{bug: plant.OldSession, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.WorkerVotes, pkg: "internal/state/model/servers", test: "TestWorkerNodeGetsNoReplica", story: true},
		{bug: plant.GrantUnassigned, pkg: "internal/node", test: "TestWorkerNodeActsOnlyForItselfAndItsPool", story: true},
		{bug: plant.BalanceKills, pkg: "actors/agent", test: "TestBalanceNeverKillsACall", story: true},
		{bug: plant.ExpiryEndsSession, pkg: "internal/state/partition", test: aloneWalk},
		{bug: plant.AckUnverified, pkg: "actors/agent", test: "TestFencedAttemptsNeverOverlap", story: true},
		{bug: plant.FenceFromReceipt, pkg: "actors/agent", test: "TestFencedAttemptsNeverOverlap", story: true},
		{bug: plant.GapIgnored, pkg: "internal/state/partition", test: aloneWalk},
		{bug: plant.GapLostOnElection, pkg: "raftstore", test: "TestLeapAtElectionIsAGap", story: true},
		{bug: plant.LateResult, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.SlotLeaked, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.ExpiredStarts, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.RateForgotten, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.TickTwice, pkg: "internal/state/partition", test: aloneWalk},
		{bug: plant.DefaultJoined, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.DeadLetterLost, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.LetterStays, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.StepEndLost, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.MemberTwice, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.CancelledStep, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.TodaysCode, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.PinMissed, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.PinOneShort, pkg: "sim/checkers", test: "TestWorkflowsKeepTheirCodeThroughSweeps"},
		{bug: plant.HandlerUnpinned, pkg: "internal/state/partition/workflows", test: "TestErrorHandlerKeepsItsCode"},
		{bug: plant.WindowEmpty, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.StopMisses, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.PauseForgotten, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.RoundForgets, pkg: "sim/checkers", test: workflowWalk, story: true},
		{bug: plant.SecondFailure, pkg: "internal/state/partition/workflows", test: "TestFirstOfTwoFailuresIsReported", story: true},
		{bug: plant.BothBranchesRun, pkg: "internal/connectors/expr", test: "TestRandomTreesEqualTheOracle", story: true},
		{bug: plant.KeptValueLeaks, pkg: "internal/connectors/expr", test: "TestRandomTreesEqualTheOracle", story: true},
		{bug: plant.RerunForgetsKept, pkg: "internal/connectors/expr", test: "TestRandomTreesEqualTheOracle", story: true},
		{bug: plant.BatchCut, pkg: "internal/state/partition/calls", test: "TestBatchIsTakenWholeOrNotAtAll", story: true},
		{bug: plant.AbortedDropped, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.NamedDropped, pkg: "internal/state/partition", test: flowWalk},
		{bug: plant.SealBeforeSync, corpus: "blobs.json"},
		{bug: plant.SealStaleTicket, pkg: "internal/state/partition/values", test: "TestSealOfAReplacedPlacementIsIgnored", story: true},
		{bug: plant.TicketReused, pkg: "internal/state/partition/values", test: "TestTicketOfADroppedRecordSealsNothing", story: true},
		{bug: plant.RepairDropsFirst, pkg: "internal/state/partition/values", test: "TestRepairKeepsTheOldHoldersUntilItsSeal", story: true},
		{bug: plant.HandleSplitByChunk, pkg: "internal/state/partition/workflows", test: "TestJoinedListNamesAHandleThatSpansChunks", story: true},
		{bug: plant.SweepStaleRead, pkg: "cluster/blobs", test: "TestCollectionReadsTheLatestRecords", story: true},

		{bug: plant.WakeLostDuringTurn, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.TurnInputsMove, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.FencedAttemptCommits, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.BaseUnchecked, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.SubmitOnFailure, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.NotifyOnFailure, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.PublishOnFailure, workload: "topics"},
		{bug: plant.SwitchBeforeBind, workload: "topics"},
		{bug: plant.DeliveryByOldRoute, workload: "topics"},
		{bug: plant.ReminderLosesTags, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.StaleTagIndex, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.MapReadIgnoresTag, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.TagIsCounter, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.ReservedNumberReused, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.StaleHead, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.ClaimIgnoresCancel, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.PermitFreedOnSuspend, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.LimitPlaceLeaks, pkg: "sim/checkers", test: "TestSharedLimitsHoldUnderFaults"},
		{bug: plant.CostCorrectedTwice, workload: "costs"},
		{bug: plant.PermitFreedOnAbort, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.StallFreesKey, pkg: "sim/checkers", test: "TestSnoozesStallsAndDeadlinesKeepTheirGuarantees"},
		{bug: plant.CancelLostOnContinue, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.PositionNotContinued, workload: "matches"},
		{bug: plant.SeedKeptOnContinue, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.AnswerCountedTwice, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.OrphanNotDead, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.PinDropped, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.CrashesAccumulate, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.FollowerFiresPlugs, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.CheckpointBeforeItem, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.KeyRecordLeaks, pkg: "sim/checkers", test: statefulWalk},
		{bug: plant.CancelledMemberShifts, workload: "topics"},
		{bug: plant.RepairIgnoresCode, pkg: "sim/checkers", test: orderWalk},
		{bug: plant.KeyIgnoresRepair, pkg: "sim/checkers", test: orderWalk},

		{bug: plant.ImportOverwrites, corpus: "long/imports.json"},
		{bug: plant.StaleIndexEntry, corpus: "long/indexes.json"},
		{bug: plant.OldVersionTakesOver, corpus: "external.json"},
		{bug: plant.StaleManifestWins, pkg: "internal/state/model/apps", test: "TestSocketsOfAServingAppMatchItsManifest"},
		{bug: plant.CommitIgnoresParent, pkg: "internal/state/model/repos", test: "TestConcurrentEditorsLoseNoCommit"},
		{bug: plant.TagOutlivesCall, pkg: "internal/state/partition", test: "TestTagIndexEqualsAScan"},
		{bug: plant.SinkFilterStalls, pkg: "internal/connectors/sink", test: socketSinkWalk},
		{bug: plant.SinkLoops, pkg: "internal/connectors/sink", test: socketSinkWalk},
		{bug: plant.SendOvertakes, pkg: "internal/api", test: "TestSendKeepsEachSocketsOrderAcrossResends", story: true},
		{bug: plant.KeyLookupSkipped, workload: "shards"},
		{bug: plant.LenderKeepsSlot, workload: "shards"},
		{bug: plant.PlaceFreedOnStart, workload: "places"},
		{bug: plant.MarkerMissing, corpus: "long/moves.json"},
		{bug: plant.ActorLeavesWithCall, corpus: "long/moves.json"},
		{bug: plant.KeyForgetsRunning, corpus: "long/moves.json"},
		{bug: plant.ExportOfHomeAlone, corpus: "long/moves.json"},
		{bug: plant.HashGrantsAccess, pkg: "internal/api", test: "TestHashGrantsNoAccess", story: true},

		{bug: plant.VersionAfterRead, workload: "visits"},
		{bug: plant.PrivateShared, workload: "visits"},
		{bug: plant.LateConnect, workload: "visits"},
		{bug: plant.MovedVisitStays, workload: "visits"},

		{bug: plant.FounderBootstraps, pkg: "internal/node", test: "TestAFounderBootstrapsNoGroupTwice", story: true},
		{bug: plant.ManualRepairsOverlap, pkg: "internal/state/model/servers", test: "TestARunningServersManualRepairWaitsForOthers", story: true},
		{bug: plant.MinorityDiverges, pkg: "cluster", test: "TestOnlyAQuorumOfThePlacementDeclaresDivergence", story: true},
		{bug: plant.MoveLosesZone, pkg: "internal/state/model/placement", test: "TestSpreadingConverges", story: true},
		{bug: plant.PartitionUsedEarly, pkg: "internal/state/model/placement", test: "TestSpreadingConverges", story: true},

		{bug: plant.QuotaRaisedEarly, pkg: "internal/state/model/demand", test: "TestRunningCallsNeverExceedAQuota", story: true},

		{bug: plant.MinuteLostOnRoll, pkg: "internal/state/partition", test: metricsWalk},
		{bug: plant.MergeCountsTwice, pkg: "internal/state/partition", test: metricsWalk},
	}
}
