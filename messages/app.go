package messages

import "strings"

// The kinds of app.
const (
	AppPython = "python"
	AppDjango = "django"
	AppCelery = "celery"
	AppNodeJS = "nodejs"
	AppGo     = "go"
)

// Limits of apps and variables.
const (
	MaxAppTasks   = MaxBindings // tasks in a manifest, and separately its sockets, which share a queue
	MaxManifest   = 512 << 10   // bytes of an encoded manifest
	MaxAppSecrets = 256         // secrets of a processor, from LevelApps on
	MaxEnv        = 64 << 10    // bytes of a processor's variables
)

// AppRevision identifies the code and variables with which workers import an app. It grows with
// each restart, and with each change of a variable or secret.
func (p *Processor) AppRevision() uint64 { return max(p.GetRestarted(), p.GetSecretsChanged()) }

// HasManifest reports whether a processor's tasks and sockets follow the manifests of its workers.
func (p *Processor) HasManifest() bool {
	return p.GetApp() != "" || p.GetManageSockets() || p.GetExternal()
}

// CeleryResultsClass is the actor class in which elasticcode.celery stores its results.
const CeleryResultsClass = "CeleryResults"

// IsPlaceholder reports whether a function is named CLASS.*. The parser reports one for an actor class
// with a base class in another module, whose methods only a worker can list.
func (f *Function) IsPlaceholder() bool { return strings.HasSuffix(f.GetName(), ".*") }
