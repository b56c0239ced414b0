package worker

import "github.com/elasticcode/flow/messages"

// wantsForks reports whether an environment has a Python app with the setting concurrency.
func wantsForks(env messages.Environment) bool {
	return env.Concurrency > 0 && env.Language == messages.Python && env.App != "" && env.Code != ""
}

// Forks reports whether an environment's workers come from a template, if its import is safe to fork.
// Such workers need equal variables, or each would get a template of its own.
func (l *Launcher) Forks(env messages.Environment) bool {
	return wantsForks(env) && l.obstacle(env) == ""
}

// Unforked returns why each worker imports its app despite the setting concurrency, or "". The answer
// is complete once a worker is ready.
func (l *Launcher) Unforked(env messages.Environment) string {
	if !wantsForks(env) {
		return ""
	}
	if obstacle := l.obstacle(env); obstacle != "" {
		return obstacle
	}
	return l.hazard(env.Code)
}
