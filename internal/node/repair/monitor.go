package repair

import (
	"sync"

	"github.com/elasticcode/flow/internal/conc/wake"
)

// suspicion is damage that one read has found.
type suspicion struct {
	Path   string // "" if the file is not known
	Reason string
}

// Monitor tracks whether a running server's files are damaged. Damage is suspected after one bad read,
// and confirmed by the Scrubber. A restart turns confirmed damage back into a suspicion, because an
// operator may have restored the file.
type Monitor struct {
	dir       string
	suspected chan struct{} // wakes the Scrubber

	mu        sync.Mutex
	damage    *suspicion // nil if there is none
	confirmed bool
	inherited bool // the suspicion is from before this start
}

// OpenMonitor loads the suspicion that is recorded in a data directory.
func OpenMonitor(dir string) *Monitor {
	m := &Monitor{dir: dir, suspected: make(chan struct{}, 1)}
	recorded := &suspicion{Reason: "damage was found before the last start"}
	if found, _ := readRecord(dir, damageFile, recorded); found { // an unreadable record counts too
		m.damage, m.inherited = recorded, true
	}
	return m
}

// Suspect notes that a read has found damage. It never blocks. path can be "".
func (m *Monitor) Suspect(path string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.damage == nil {
		m.damage = &suspicion{path, err.Error()}
		wake.Up(m.suspected)
	}
}

// Retry reports whether a server that has stopped because of damage should start again, which reads
// the data a second time. It records the suspicion, so that the answer after that start is no.
func (m *Monitor) Retry(c *Condition) bool {
	m.Suspect("", c)
	m.mu.Lock()
	repeated := m.inherited
	m.mu.Unlock()
	return !repeated && m.save() == nil
}

// Suspected reports whether damage is suspected or confirmed.
func (m *Monitor) Suspected() bool { return m.current() != nil }

// Condition returns the confirmed damage, or nil.
func (m *Monitor) Condition() *Condition {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.confirmed {
		return nil
	}
	return &Condition{Damaged, m.damage.Reason}
}

func (m *Monitor) current() *suspicion {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.damage
}

func (m *Monitor) save() error { return writeRecord(m.dir, damageFile, m.current()) }

func (m *Monitor) confirm(path string, err error) error {
	m.mu.Lock()
	m.damage, m.confirmed = &suspicion{path, err.Error()}, true
	m.mu.Unlock()
	return m.save()
}

func (m *Monitor) clear() error {
	if err := remove(m.dir, damageFile); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.damage, m.inherited = nil, false
	return nil
}
