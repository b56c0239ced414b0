// Package config has the settings of servers, worker nodes and external nodes. It validates them,
// and derives defaults and the location of the network secret from the flags and the machine.
package config

import (
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/api"
	"github.com/elasticcode/flow/internal/node/traces"
	"github.com/elasticcode/flow/internal/state/model"
	"github.com/elasticcode/flow/internal/state/model/accounts"
	"github.com/elasticcode/flow/internal/worker"
	"github.com/elasticcode/flow/internal/worker/cgroups"
	"github.com/elasticcode/flow/messages"
)

// Config says how a node is started. The zero Config is a network of one on
// loopback, or a member of the network that it finds on this machine.
type Config struct {
	Data      string   // data directory; empty: one below the user's data directory
	Port      int      // base port: API, +1 peers, +2 gossip; 0: the first free of 7460, 7470, …
	Bind      string   // address to listen on; default 127.0.0.1, or with an invite the one that leads to its network
	Advertise string   // address that others use; default: Bind, or if that is all addresses, one of the machine's own
	Join      []string // gossip addresses of members; on a worker node, also URLs of the API
	Role      string   // all, server or worker; empty: all
	JoinToken string   // file with the token of a worker node
	Zone      string   // the node's failure domain; the replicas of a group are spread over zones
	// SpreadDelay is how long all servers must be up before replicas move. It is 5 minutes
	// unless a test sets it. The delays for leaders derive from it.
	SpreadDelay time.Duration
	// ScrubDelay, if a test sets it, replaces the pauses before the first and between later scrubs.
	ScrubDelay time.Duration
	// Now, if a test sets it, replaces a server's clock.
	Now func() time.Time
	// Partitions of the network, if this node bootstraps it. The default is 2.
	Partitions      int
	Replicas        int           // of each partition, if this node bootstraps the network; 0 selects the default
	Expect          int           // with Join: found a network only when this many are there; 0: never
	CPUs            int           // slots it offers; 0: as many as the machine or its container has
	Memory          int64         // bytes it offers to workers; 0: what the machine or its container has
	Name            string        // default: the host's name, numbered when several run there
	Key             string        // gossip encryption: 16, 24 or 32 bytes in base64
	LogStore        string        // bolt or wal
	Grace           time.Duration // how long running calls may go on when the node stops; 0: 5 s
	Snapshot        int64         // log bytes of a group after which it takes a snapshot, and that it keeps behind one, four times what a node holds before its store has it; 0: 64 MiB
	Hosts           []string      // names that lead to this node, besides its own: browsers may use them
	Pages           []string      // sites whose web pages may call functions over HTTP
	MaxWebSockets   int           // of web pages; the default depends on the memory and the file limit
	MetricsSockets  int           // maximum number of sockets that have their own series in /metrics
	UI              fs.FS         // files of the web UI; nil: there is none
	Insecure        bool          // allow a bind that is not loopback, and plain HTTP from there
	Access          string        // open or closed: who may use the network (docs/operations/security.md); empty: as it is; a new one is closed, unless Insecure
	Secret          string        // file with the network's secret; empty: the one in the data directory, if there is one
	TLSCert, TLSKey string        // files with the API's certificate and its key; empty: the network's, if it has a secret
	LocalTrust      bool          // the user that the node runs as needs no login on this machine
	TrustTunnels    bool          // local trust needs no secret, so a tunnel of that user has it too
	Repositories    []string      // patterns of those that code may come from; none: all
	NoRepositories  []string      // patterns of those that it may not, whatever Repositories says
	WorkerEnv       []string      // variables of the node that functions get; none: all, and on a closed network a few that every program needs
	Isolation       string        // user: all functions and builds have a user of their own; empty: those of processors that are apart; none: none has; space: none, but they do not see the node's files
	WorkerMemory    int64         // bytes that the system lets each worker take, with all that it starts; 0: no bound
	WorkerProcesses int           // and how many processes and threads
	Runtime         string        // directory where the nodes of this machine find each other
	Labels          []string      // KEY=VALUE: processors that need them run here
	Python          string        // interpreter that environments are built on; empty: python3 in PATH
	// FeatureLevel is the highest that the node supports, as if its build were an
	// older one; empty: all that its build does.
	FeatureLevel string
	Restored     bool   // the data directory is from a copy: what it lacks of what the node had acknowledged is given up
	Pprof        string // address to serve profiles on; empty: none
	OwnsProcess  bool   // nothing else runs in this process, so the node may force garbage collections
	Traces       string // URL that receives traces by OTLP over HTTP; if empty, the OTEL_* variables decide
	Logger       *slog.Logger
	Announce     io.Writer // where the one line goes that says where it listens; default: stdout
	Watchdog     []string  // command that guards a worker; default: this executable, "watchdog"

	// Profiles serves Go's profiles at Pprof. Only flow-node imports net/http/pprof, which changes http.DefaultServeMux.
	Profiles http.Handler

	// Resources has the number of units that the node offers of each named resource, such as gpu.
	Resources map[string]uint32

	// TestClock lets clients move the time of the logs forward. The node then refuses peers and existing data.
	TestClock bool
	// TestRelay is the Unix socket of a test process that runs the functions of Go apps. It needs TestClock.
	TestRelay string

	// External is the code that an external node announces. If its Grace is 0, it waits for running
	// calls without a limit. A node without the role worker is then an embedded server.
	External *messages.ExternalCode
	// Installed is the app that External describes. It is nil in the simulator.
	Installed *Installation
	// Library is set if the node is a part of the program whose handlers it runs.
	Library *Library
	// Interrupt is closed to end a stopping node's unlimited wait for its calls. It may be nil.
	Interrupt <-chan struct{}
	// AwaitsCelery exempts Celery tasks from Grace. WithDefaults sets it if Grace is 0.
	AwaitsCelery bool

	// TokenValue is the join token of an external node without --join-token.
	TokenValue string
	// LocalSecret is the file from which a worker node without --join-token derives its token.
	LocalSecret string

	choice *addressChoice // nil unless the node chose Advertise from the machine's addresses
}

const (
	defaultGrace = 5 * time.Second
	MaxGrace     = time.Hour
)

// maxCPUs bounds the slots that one node offers: each is a process.
const maxCPUs = 4096

// WithDefaults fills in what was left out, and checks the rest.
func (c Config) WithDefaults() (Config, error) {
	c.Bind, c.Advertise = strings.Trim(c.Bind, "[]"), strings.Trim(c.Advertise, "[]") // [::1], as in a URL
	c.chooseAddresses(net.InterfaceAddrs, routedFrom)
	if err := c.validateRole(); err != nil {
		return c, err
	}
	if c.Role == messages.RoleAll {
		c.Role = ""
	}
	if c.Grace == 0 && c.External == nil {
		c.AwaitsCelery = true
	}
	if c.Grace == 0 && c.IsWorker() && c.External == nil {
		c.Grace = workerGrace
	}
	if c.CPUs == 0 {
		c.CPUs = cgroups.OwnContainer().CPUs(runtime.NumCPU())
	}
	if c.Partitions == 0 {
		c.Partitions = defaultPartitions
	}
	if c.LogStore == "" {
		c.LogStore = "wal"
	}
	if c.Grace == 0 && !c.IsWorker() {
		c.Grace = defaultGrace
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Announce == nil {
		c.Announce = os.Stdout
	}
	if c.Watchdog == nil {
		exe, err := worker.Self()
		if err != nil {
			return c, fmt.Errorf("cannot find the path of the running flow-node program: %w", err)
		}
		c.Watchdog = []string{exe, worker.WatchdogCommand}
	}
	if err := c.validate(); err != nil {
		return c, err
	}
	return c.forTest()
}

func (c Config) validate() error {
	switch {
	case c.CPUs < 0 || c.CPUs > maxCPUs:
		return fmt.Errorf("--cpus %d: must be 1 to %d, or 0 for the CPUs of the machine or container", c.CPUs, maxCPUs)
	case c.MetricsSockets < 0:
		return fmt.Errorf("--metrics-sockets %d: must not be negative", c.MetricsSockets)
	case c.Port < 0 || c.Port > 65533:
		return fmt.Errorf("--port %d: must be 1 to 65533, since the next two ports are used too", c.Port)
	case c.LogStore != "bolt" && c.LogStore != "wal":
		return fmt.Errorf("--log-store %s: must be bolt or wal", c.LogStore)
	case c.Grace < 0 || c.Grace > MaxGrace:
		return fmt.Errorf("--stop-grace %v: must be between 0s and %v (0s selects the default)", c.Grace, MaxGrace)
	case c.Partitions < 0 || c.Partitions > messages.MaxPartitions:
		return fmt.Errorf("--partitions %d: must be 1 to %d", c.Partitions, messages.MaxPartitions)
	case !messages.ValidReplicas(int64(c.Replicas)):
		return fmt.Errorf("--replicas %d: must be 3 or 5", c.Replicas)
	case c.Snapshot < 0:
		return fmt.Errorf("--snapshot-bytes %d: must not be negative", c.Snapshot)
	case c.Expect < 0:
		return fmt.Errorf("--expect %d: must not be negative", c.Expect)
	case c.Expect > 0 && len(c.Join) == 0:
		return fmt.Errorf("--expect %d: requires --join", c.Expect)
	case strings.ContainsFunc(c.Name, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) || r == '/' }):
		return fmt.Errorf("--name %q: must not contain spaces, control characters or slashes", c.Name)
	case len(c.Name) > messages.MaxName:
		return fmt.Errorf("--name: too long: %d bytes (limit %d)", len(c.Name), messages.MaxName)
	case c.Access != "" && c.Access != accounts.Open && c.Access != model.Closed:
		return fmt.Errorf("--access %s: must be open or closed", c.Access)
	case !c.Insecure && !IsLoopback(c.Bind) && !c.IsWorker() && !c.mayHaveSecret():
		return c.ExposedError()
	}
	for _, host := range c.Hosts {
		if host == "" || strings.ContainsAny(host, ":/ ") {
			return fmt.Errorf("--host %s: must be a host name without a scheme or port, such as flow.example.com", host)
		}
	}
	for _, address := range c.Join {
		if trust.IsInvite(address) {
			if _, err := trust.ReadInvite(address); err != nil {
				return fmt.Errorf("--join: %w", err)
			}
			continue
		}
		if host, port, err := net.SplitHostPort(address); (err != nil || host == "" || port == "") && !c.JoinsByURL() {
			return fmt.Errorf("--join %s: must be the host:port of an existing node, where port is that node's --port plus 2", address)
		}
	}
	if err := c.validateProfiles(); err != nil {
		return err
	}
	if err := c.validateTraces(); err != nil {
		return err
	}
	if c.MaxWebSockets < 0 {
		return fmt.Errorf("--max-websockets %d: the limit cannot be negative", c.MaxWebSockets)
	}
	for _, site := range c.Pages {
		if err := api.CheckSite(site); err != nil {
			return err
		}
	}
	if _, err := c.GossipKey(); err != nil {
		return err
	}
	if refusal := messages.CheckLabels("start node", "--label", c.Labels); refusal != nil {
		return refusal
	}
	if refusal := messages.CheckZone("start node", "--zone", c.Zone); refusal != nil {
		return refusal
	}
	if err := c.validateResources(); err != nil {
		return err
	}
	if c.Python == "" {
		return nil // environments say what is missing when they are built
	}
	if _, err := exec.LookPath(c.Python); err != nil {
		return fmt.Errorf("--python %s: no such program on this machine", c.Python)
	}
	return nil
}

// CheckNewAccess refuses to create a network without authentication if the flags suggest that --insecure is
// only meant for a proxy that terminates TLS.
func (c Config) CheckNewAccess() error {
	if c.Insecure && c.Access == "" && len(c.Hosts) > 0 {
		return fmt.Errorf("--insecure would create a network without authentication, so anyone who reaches %s could run code. Behind a proxy that terminates TLS, add --access closed. If only trusted machines can reach it, add --access open", c.Hosts[0])
	}
	return nil
}

// ExposedError returns the error for a non-loopback address without authentication.
func (c Config) ExposedError() error {
	if len(c.Join) > 0 {
		return fmt.Errorf("--bind %s: other machines can reach this address, so the node needs an invitation to join; run `flowcli node invite` on a member of the network and pass the invitation to --join. If the network has no authentication and only trusted machines can reach it, use --insecure instead", c.Bind)
	}
	return fmt.Errorf("--bind %s: the address is not loopback and the network has no authentication, so anyone who can reach the address could run code on this machine. To require authentication, add --access closed. If only trusted machines can reach the address, you can add --insecure instead", c.Bind)
}

// validateProfiles: profiles show what the node does, arguments of calls included.
func (c Config) validateProfiles() error {
	if c.Pprof == "" {
		return nil
	}
	host, _, err := net.SplitHostPort(c.Pprof)
	if err != nil || !IsLoopback(host) {
		return fmt.Errorf("--pprof %s: must be a loopback host:port, such as 127.0.0.1:6060", c.Pprof)
	}
	return nil
}

// validateTraces says what is wrong with where traces are told.
func (c Config) validateTraces() error {
	if c.Traces == "" {
		return nil
	}
	_, err := traces.Load(c.Traces, slog.New(slog.DiscardHandler))
	return err
}

// GossipKey is the decoded key, or nil.
func (c Config) GossipKey() ([]byte, error) {
	if c.Key == "" {
		return nil, nil
	}
	key, err := base64.StdEncoding.DecodeString(c.Key)
	if err != nil || len(key) != 16 && len(key) != 24 && len(key) != 32 {
		return nil, fmt.Errorf("--key: must be 16, 24 or 32 bytes in base64, such as the output of `head -c 32 /dev/urandom | base64`")
	}
	return key, nil
}

// IsLoopback reports whether host is localhost or a loopback address.
func IsLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// DataHome is where data directories are made when none is named.
func DataHome() (string, error) {
	if d := os.Getenv("XDG_DATA_HOME"); d != "" {
		return filepath.Join(d, "elasticflow"), nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("cannot find the default data directory: %w; choose a directory with --data", err)
	}
	return filepath.Join(home, ".local", "share", "elasticflow"), nil
}

// defaultPartitions is how many partitions a new network has, unless it is told. More cost
// throughput on small machines; later ones can be added for new sockets.
const defaultPartitions = 2

// SupportedLevel is the highest level that the node supports: what its build does,
// or less, if it was told so.
func (c Config) SupportedLevel() (uint32, error) {
	if c.FeatureLevel == "" {
		return messages.FeatureLevel, nil
	}
	level, err := strconv.ParseUint(c.FeatureLevel, 10, 32)
	if err != nil || level > messages.FeatureLevel {
		return 0, fmt.Errorf("--feature-level %s: must be %d to %d in this version of flow-node", c.FeatureLevel, messages.MinLevel, messages.FeatureLevel)
	}
	if level < messages.MinLevel {
		return 0, fmt.Errorf("--feature-level %s: this version of flow-node (%s) needs at least level %d; remove the flag, or set it to %[3]d", c.FeatureLevel, messages.Version, messages.MinLevel)
	}
	return uint32(level), nil
}

// Traced reports whether the node exports traces.
func (c Config) Traced() bool {
	config, _ := traces.Load(c.Traces, slog.New(slog.DiscardHandler)) // traces.Start logs the error.
	return config != nil
}

// Subcommand returns the command line that starts the node's program with an internal subcommand.
func (c Config) Subcommand(name string) []string {
	return append(slices.Clone(c.Watchdog[:len(c.Watchdog)-1]), name)
}

// Address returns host:port. An empty host means 127.0.0.1.
func Address(host string, port int) string {
	if host == "" {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}
