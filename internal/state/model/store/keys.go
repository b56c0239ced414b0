package store

import (
	"encoding/binary"
	"strings"

	"github.com/elasticcode/flow/messages"
)

// Keys, all below "m/" except that of package gap. KIND is a word like "socket"; ids hold no slash.
//
//	m/o/ KIND / id                 an object
//	m/n/ KIND / name               the id of the object with this name
//	m/r/ KIND / id / KIND / id     empty: the second object refers to the first
//	m/g/ group(4)                  what is due of a group
//	m/c/ KIND / id                 what the partition was last told of an object
//	m/b/ queue / socket            what the queue's home was last told that the socket takes
//	m/f/ id                        functions of a processor's code that does not serve yet
//	m/h/ id / index(8)             how a processor's status changed in an entry of the log
//	m/d/ group(4) seq(8)           KIND / id: goes when the group acknowledged the message
//	m/i/ KIND …                    how many there are: of a kind, of one in a partition, sockets of a queue
//	m/e/ time(8) id                a queue that is to go at a time, unused as it is
//	m/a                            the index(8) of the entry that changed last who may do what
//	m/l/ index(8) place(4)         a record of who made a change
//	m/k                            how many records there are: a number(8)
//	m/x/ id                        a node that was removed: the index(8) of the entry that did so
//	m/v/ id                        where a socket is drawn, view by view
//	m/w/ id / index(8) function    a text that was put in the place of a processor's function
//	m/p/ id                        the index(8) of the entry that gave a processor its path over HTTP
//	m/t/ id                        the sockets that an app's serving manifest declares
//	m/review/ id                   a manifest that waits for its review, or the review's refusal
//	m/previous/ id                 the code that a processor served before
//	m/described/ id                the schemas that the workers of a module without a manifest have reported
//	m/canary/ id                   the route of the latest canary of a pending update
//	m/settings/ id                 socket settings that wait for a pending update
//	m/indexes/ id                  the indexes of a processor's actor classes, as a ConfigureIndexes
//	m/limits/ id                   a processor's shared limits, as a ConfigureLimits
//	m/subscribed/ id               a processor's subscriptions, as its topics know them
//	m/deployer/ id                 the user with limited permissions who deployed a processor's code
//	m/versions/ id                 the versions that a processor's external nodes have brought
//	m/manifests/ id / version      the manifest of such a version
//	m/parts/ id / digest           settings or Celery schedules that an external node declares
//	m/routing/ id                  the nodes that run each Celery queue of an external processor
//	m/expected/ id                 a processor's expected sockets, and the names that it has abandoned
//	m/departed/ id / id            the last external node of a processor that had some queues, as an object
//	m/y                            the index(8) of the entry before which the log may have credentials in clear
//	m/ix/d/ id / state(3) name     the id of a deployment of a processor
//	m/ix/p/ id                     how many slots of a processor are placed: a number(8)
//	m/ix/s/ name                   the id of a server
//	m/ix/w/ time(8) name           the id of a worker node that has been down since that time
//	m/rebalance                    empty: the slots must be placed again
//	m/standby/ id                  the ids of a processor's standby nodes, if not all nodes stand by
//	m/builds/ id                   the build problems that a node has reported, as a Report
//	m/view                         the index(8) of the last entry that changed the views of all nodes
//	m/view/ id                     the index(8) of the last entry that changed only this node's view
//	m/backup                       the status of the continuous backup, if there is one
//	m/erasure/ …                   see package erasures
//	m/repair/ name                 the latest repair of a server, as a BeginRepair
//	m/forming                      empty: the new network waits for three voters
//	m/clock                        the index(8) of the last entry that was ahead of the wall clock, and by how much(8)
//	m/ticks                        the time(8) up to which schedules skip missed ticks by default
//	m/s/ name                      a stored repository
//	m/u/ name / hash               a commit of a stored repository
const (
	ObjectsPrefix       = "m/o/"
	NamesPrefix         = "m/n/"
	ReferrersPrefix     = "m/r/"
	groups              = "m/g/"
	ConfiguredPrefix    = "m/c/"
	BindingsPrefix      = "m/b/"
	StagingsPrefix      = "m/f/"
	HistoriesPrefix     = "m/h/"
	DisappearingPrefix  = "m/d/"
	CountsPrefix        = "m/i/"
	ExpiriesPrefix      = "m/e/"
	RemovedNodesPrefix  = "m/x/"
	AccessChangedKey    = "m/a"
	AuditsPrefix        = "m/l/"
	AuditCountKey       = "m/k"
	PlacesPrefix        = "m/v/"
	TextsPrefix         = "m/w/"
	EndpointsPrefix     = "m/p/"
	DeclarationsPrefix  = "m/t/"
	ReviewsPrefix       = "m/review/"
	ClearBeforeKey      = "m/y"
	StoredHeadsPrefix   = "m/s/"
	StoredCommitsPrefix = "m/u/"
	PathSeparator       = "/"
)

// These keys exist from LevelFleet on.
const (
	IndexesPrefix            = "m/ix/"
	DeploymentsByStatePrefix = IndexesPrefix + "d/"
	PlacedSlotsPrefix        = IndexesPrefix + "p/"
	ServersByNamePrefix      = IndexesPrefix + "s/"
	DownWorkersPrefix        = IndexesPrefix + "w/"
	RebalanceDueKey          = "m/rebalance"
	StandbyNodesPrefix       = "m/standby/"
	AllViewsKey              = "m/view"
	NodeViewsPrefix          = "m/view/"
)

// These keys exist from LevelRollouts on.
const (
	PreviousCodesPrefix  = "m/previous/"
	CanaryRoutesPrefix   = "m/canary/"
	StagedSettingsPrefix = "m/settings/"
)

// ActorIndexesPrefix exists from LevelIndexes on.
const ActorIndexesPrefix = "m/indexes/"

// ReplacedCodesPrefix exists from LevelStoredNames on.
const ReplacedCodesPrefix = "m/replaced/"

// ValueHistoriesPrefix exists from Level080 on.
const ValueHistoriesPrefix = "m/values/"

// DescribedClassesPrefix exists from Level070 on.
const DescribedClassesPrefix = "m/described/"

// These keys exist from LevelExternal on.
const (
	VersionListsPrefix     = "m/versions/"
	VersionManifestsPrefix = "m/manifests/"
)

// These keys exist from LevelNodeQueues on.
const (
	DeclaredPartsPrefix = "m/parts/"
	QueueRoutingsPrefix = "m/routing/"
)

// BuildProblemsPrefix exists from LevelStoredCode on.
const BuildProblemsPrefix = "m/builds/"

// These keys exist from LevelExpectedSockets on.
const (
	ExpectationsPrefix = "m/expected/"
	DeparturesPrefix   = "m/departed/"
)

// CatchUpSinceKey can exist from Level080 on.
const CatchUpSinceKey = "m/ticks"

// KindOf is the kind that a word stands for.
func KindOf(word string) messages.Kind {
	return messages.Kind(messages.Kind_value["KIND_"+strings.ToUpper(word)])
}

func Path(prefix string, parts ...string) []byte {
	return []byte(prefix + strings.Join(parts, PathSeparator))
}

func ObjectKey(kind messages.Kind, id string) []byte { return Path(ObjectsPrefix, kind.Word(), id) }

func NameKey(kind messages.Kind, name string) []byte { return Path(NamesPrefix, kind.Word(), name) }

func ConfiguredKey(kind messages.Kind, id string) []byte {
	return Path(ConfiguredPrefix, kind.Word(), id)
}

func BoundKey(queue, socket string) []byte { return Path(BindingsPrefix, queue, socket) }

func ReferrerKey(to Reference, from *messages.Object) []byte {
	return Path(ReferrersPrefix, to.Kind.Word(), to.ID, from.Kind.Word(), from.Id)
}

func AuditKey(index uint64, place uint32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64([]byte(AuditsPrefix), index), place)
}

func RemovedKey(node string) []byte { return Path(RemovedNodesPrefix, node) }

func StagedKey(processor string) []byte { return Path(StagingsPrefix, processor) }

func DeclaredKey(processor string) []byte { return Path(DeclarationsPrefix, processor) }

func ReviewKey(processor string) []byte { return Path(ReviewsPrefix, processor) }

func HistoryPrefix(processor string) []byte { return Path(HistoriesPrefix, processor, "") }

func HistoryKey(processor string, index uint64) []byte {
	return binary.BigEndian.AppendUint64(HistoryPrefix(processor), index)
}

func GroupKey(group messages.GroupID) []byte {
	return binary.BigEndian.AppendUint32([]byte(groups), uint32(group))
}

func DisappearingKey(group messages.GroupID, seq uint64) []byte {
	key := binary.BigEndian.AppendUint32([]byte(DisappearingPrefix), uint32(group))
	return binary.BigEndian.AppendUint64(key, seq)
}
