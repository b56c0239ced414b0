package node

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/access"
	"github.com/elasticcode/flow/internal/kv"
	"github.com/elasticcode/flow/internal/model"
	"github.com/elasticcode/flow/messages"
)

// needed are the variables that every program needs, and that say nothing which it may not know.
var needed = []string{"PATH", "HOME", "USER", "LOGNAME", "SHELL", "LANG", "LANGUAGE", "LC_*", "TZ", "TMPDIR", "SSL_CERT_*", "*_PROXY", "*_proxy"}

// inherits says which variables of the node a function or a build gets. Nodes often have keys in their environment:
// what runs apart from the node gets none that was not meant for it, and all others neither if the node was told to be strict.
// trusts: who changes code that runs as the node does may do everything here, so that it could read them anyway.
func (c Config) inherits(p *place, trusts func() bool) func(name string, apart bool) bool {
	patterns := append(slices.Clone(needed), c.WorkerEnv...)
	strict := len(c.WorkerEnv) > 0 || c.Access == model.Closed || c.Isolation == model.IsolationAll || c.Isolation == model.IsolationSpace
	return func(name string, apart bool) bool {
		if !apart && !strict && (trusts() || !c.hasSecret(p)) {
			return true
		}
		return slices.ContainsFunc(patterns, func(pattern string) bool { return access.Matches(strings.TrimSpace(pattern), name) })
	}
}

// hasSecret says whether the network has a secret, which the node may have received after its start.
func (c Config) hasSecret(p *place) bool {
	_, err := os.Stat(c.secretPath(p.path))
	return err == nil
}

// namedVariable finds what may be a variable in a function's text: "NAME", 'NAME', $NAME, ${NAME} and env.NAME.
var namedVariable = regexp.MustCompile(`(?:["'$]|\$\{|env\.)([A-Za-z]\w*)`)

// withheld gives the variables of this node that functions name, and would not inherit on a closed network.
func (c Config) withheld(view kv.View) (notes []*messages.ClosingNote) {
	inherits := c.inherits(nil, nil)
	for _, o := range model.Processors(view) {
		tasks, _ := model.List(view, messages.Kind_KIND_TASK, model.Filter{Processor: o.Id}, "", messages.MaxPageRows)
		for _, task := range tasks {
			for _, found := range namedVariable.FindAllStringSubmatch(cmp.Or(task.GetTask().Code, task.GetTask().Source), -1) {
				name := found[1]
				secret := slices.ContainsFunc(o.GetProcessor().Secrets, func(text string) bool { return strings.HasPrefix(text, name+"=") })
				if _, set := os.LookupEnv(name); set && !secret && !inherits(name, true) && !strings.HasPrefix(name, "FLOW_") {
					notes = append(notes, &messages.ClosingNote{Processor: o.Name, What: name})
				}
			}
		}
	}
	return notes
}
