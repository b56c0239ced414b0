//go:build unix

package worker

import "time"

// sampleInterval is the shortest time over which a process's CPU usage is judged.
const sampleInterval = 500 * time.Millisecond

// A cpuSample is a process's total CPU time at some time.
type cpuSample struct {
	at   time.Time
	cpu  time.Duration
	busy bool      // it had used over half a CPU since the previous sample
	due  time.Time // when the next sample may be taken
}

// Shared returns the ready processes of a processor's pools that have Sharing.Processes. It makes no
// system calls, but samples CPU usage in the background, so Computing needs regular calls.
func (l *Launcher) Shared(processor string) (all []SharedProcess) {
	l.poolsMu.Lock()
	defer l.poolsMu.Unlock()
	for _, o := range l.loops {
		o.mu.Lock()
		for _, p := range o.all {
			if p.ready && o.pooled != nil && o.env.Processor == processor {
				all = append(all, p.describe())
			}
		}
		o.mu.Unlock()
	}
	return all
}

func (p *loop) describe() SharedProcess {
	running := len(p.runs) - p.pending.length
	if now := time.Now(); running > 0 && now.After(p.sample.due) {
		p.sample.due = now.Add(sampleInterval)
		go p.takeSample()
	}
	return SharedProcess{PID: p.PID(), Dir: p.Dir(), Commit: p.of.env.Commit, Running: running, Completed: p.ended,
		Computing: running > 0 && (p.sample.busy || p.isComputing()), Used: p.Used}
}

func (p *loop) takeSample() {
	_, cpu := p.Used()
	now := time.Now()
	p.of.mu.Lock()
	defer p.of.mu.Unlock()
	s := &p.sample
	s.at, s.cpu, s.busy = now, cpu, cpu-s.cpu > now.Sub(s.at)/2
}
