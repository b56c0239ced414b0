package harness

import (
	"regexp"
	"time"
)

// Options are what a run is asked for.
type Options struct {
	Nodes      []int          // sizes of the networks to measure
	Each       time.Duration  // time of one load
	Rates      []int          // calls a second of the open loops
	InFlight   int            // measure only with so many calls in flight; 0: with each number
	Only       *regexp.Regexp // which measurements, by name
	Buffered   int            // calls in the mailbox for memory and restart
	Actors     int            // idle actors for memory and restart; 0 skips the measurement
	Sleepers   int            // suspended calls, likewise
	Steps      int            // of each durable function in 'steps and items'
	Replayed   int            // calls of the durable function that is replayed
	Celery     int            // tasks of each Celery load
	Builds     int            // of each cold environment
	Members    int            // of the map that is run with and without a waiting client
	Pages      int            // the most WebSockets in 'live actors'
	Fleet      int            // nodes besides the servers, for the idle meta leader
	Overload   time.Duration  // of three times what the node can
	Sockets    []int          // numbers of them to measure with
	Backlogs   []int          // calls that wait before the socket that is called
	Partitions []int          // numbers of partitions
	JSON       string         // file
	Profile    string         // file, for this program's own CPU profile
	Profiles   string         // directory, for the nodes' CPU profiles
	Flags      []string       // for each node
	Bin        string
	Pairs      int // turns of each load beside the baseline; 0: there is none
	Base       Baseline
	Blobs      BlobOptions
	Scale      ScaleOptions

	Language string // of the functions in 'orders'
	Restate  string // the program of Restate's server

	Submitted int    // calls of each spelling in 'Python options'
	SDK       string // the Python package of 'Python options'

	Rounds    int           // of the loads that report a median
	IDs       []int         // numbers of remembered IDs
	SyncDelay time.Duration // added to each sync of a node
	Purged    int64         // bytes of the store in 'purge'
	Scrubbed  int64         // bytes of the store in 'scrub'
}

// Baseline describes the network that -pairs compares against.
type Baseline struct {
	Bin    string
	Given  bool // -base-bin was set
	Flags  []string
	SDK    string // directory of another Python package
	Python bool   // run the Python function, regardless of what the other side runs
}

// BlobOptions are the flags of the blob benchmarks.
type BlobOptions struct {
	Ray   string // a Python interpreter that has Ray
	Store string // an S3 URL
	File  int64  // bytes
}

// ScaleOptions are the flags of 'nine servers'.
type ScaleOptions struct {
	Rows      string  // comma-separated; empty selects all
	Workloads string  // likewise
	Quota     float64 // CPUs for each server
}

// Wants says whether a measurement of this name was asked for.
func (o Options) Wants(name string) bool { return o.Only.MatchString(name) }

// Requests is Wants for a measurement that a run without -only skips.
func (o Options) Requests(name string) bool { return o.Only.String() != "" && o.Wants(name) }
