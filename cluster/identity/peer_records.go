package identity

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/elasticcode/flow/internal/fault/plant"
	"github.com/elasticcode/flow/messages"
)

// Start describes one boot of a node, as the node reports it.
type Start struct {
	Boot      uint64 `json:"boot"`
	Run       string `json:"run"`
	RunBefore string `json:"run_before,omitempty"`
	// Settled is true if the node has recovered any data that its disk lacked, or the operator
	// accepted the loss.
	Settled bool `json:"settled,omitempty"`
	// Opened holds the log ends at the time that this boot opened the replicas.
	Opened Ends `json:"opened,omitempty"`
	// Reached holds the committed positions that are known to be on disk. The node sends it about
	// once a second.
	Reached Ends `json:"reached,omitempty"`
}

// peerRecord is the stored record of a peer.
type peerRecord struct {
	Start
	Before Ends `json:"before,omitempty"` // the log ends reached in earlier boots
}

// Start returns the description of this boot.
func (i Identity) Start() Start { return Start{Boot: i.Boot, Run: i.Run, RunBefore: i.RunBefore} }

const (
	metFile = "met"
	maxMet  = 4096 // nodes
)

// Met stores the boots and log positions of other nodes on disk, in order to detect that a node's
// disk was rolled back.
type Met struct {
	directory *Directory
	mu        sync.Mutex
	last      map[messages.NodeID]peerRecord
	unsaved   bool
}

// Met loads the stored records of other nodes.
func (d *Directory) Met() (*Met, error) {
	m := &Met{directory: d, last: map[messages.NodeID]peerRecord{}}
	b, err := os.ReadFile(filepath.Join(d.path, metFile))
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err == nil && (json.Unmarshal(b, &m.last) != nil || m.last == nil) {
		err = fmt.Errorf("%s %w", filepath.Join(d.path, metFile), ErrDamaged)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the file in which this node tracks restarts of other nodes: %w", err)
	}
	return m, nil
}

// Meet records another node's boot and log positions. It returns false and changes nothing if the
// node has lost something that it reported earlier, which means that its disk was rolled back.
func (m *Met) Meet(node messages.NodeID, now Start) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, met := m.last[node]
	if !met && len(m.last) >= maxMet {
		return true, nil
	}
	next, same := peerRecord{now, last.Before}, last.Run == now.Run
	if !same {
		next.Before = last.Before.With(last.Reached)
	}
	switch {
	case now.Settled:
		next.Before = nil
	case met && (!same && forgot(last.Start, now) || now.Opened.behind(next.Before)) && !plant.On(plant.WentBack):
		return false, nil
	}
	if next.Opened = nil; same { // an earlier report may arrive late
		next.Reached = last.Reached.With(now.Reached)
	}
	m.last[node], m.unsaved = next, true
	if met && same && last.Settled == now.Settled {
		return true, nil
	}
	if err := m.save(); err != nil {
		delete(m.last, node)
		return false, fmt.Errorf("cannot write the file in which this node tracks restarts of node %s: %w", node, err)
	}
	return true, nil
}

// Save writes the peers' log positions to disk. Meet writes new boots immediately.
func (m *Met) Save() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.save()
}

func (m *Met) save() error {
	if !m.unsaved || plant.On(plant.HeardNotKept) {
		return nil
	}
	b, err := json.Marshal(m.last)
	if err == nil {
		err = m.directory.replace(metFile, b)
	}
	m.unsaved = err != nil
	return err
}

// forgot reports whether a boot is unaware of an earlier one.
func forgot(last, now Start) bool {
	return last.Boot >= now.Boot || last.Boot+1 == now.Boot && now.RunBefore != "" && now.RunBefore != last.Run
}
