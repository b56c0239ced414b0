package runner

import (
	"context"
	"sync"

	"github.com/elasticcode/flow/messages"
)

// equipment is the secrets and the token of a worker, and the mask that hides them in its output.
type equipment struct {
	variables, files map[string]string
	closed           bool
	mask             *mask
	end              func() // revokes the token
	users            int    // guarded by equipments.mu
}

// equipments lets the thousands of workers of a pool use the equipment of its processes.
type equipments struct {
	mu     sync.Mutex
	byCode map[string]*equipment
}

// equipShared is like equip, and also returns the mask. It reuses the equipment of a pool.
func (w Workers) equipShared(ctx context.Context, env *messages.Environment) (masked *mask, end func(), err error) {
	pooled := env.Sharing != nil && env.Sharing.Processes > 0
	var e *equipment
	if pooled {
		e = w.pools.use(env.Sharing.Code, nil)
	}
	if e == nil {
		if end, err = w.equip(ctx, env); err != nil {
			return nil, nil, err
		}
		fresh := &equipment{variables: env.Variables, files: env.Files, closed: env.Closed, mask: maskOf(env.Variables, env.Files), end: end}
		if !pooled {
			return fresh.mask, end, nil
		}
		if e = w.pools.use(env.Sharing.Code, fresh); e != fresh {
			end()
		}
	} else {
		w.addNamed(env)
	}
	code := env.Sharing.Code
	env.Variables, env.Files, env.Closed = e.variables, e.files, e.closed
	return e.mask, func() { w.pools.release(code, e) }, nil
}

// use adds a user to a pool's equipment. If the pool has none, it gets fresh, which may be nil.
func (p *equipments) use(code string, fresh *equipment) *equipment {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := p.byCode[code]
	if e == nil && fresh != nil {
		e, p.byCode[code] = fresh, fresh
	}
	if e != nil {
		e.users++
	}
	return e
}

func (p *equipments) release(code string, e *equipment) {
	p.mu.Lock()
	e.users--
	last := e.users == 0
	if last {
		delete(p.byCode, code)
	}
	p.mu.Unlock()
	if last {
		e.end()
	}
}
