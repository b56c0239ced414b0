package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	recordFile = "ci-record.json"
	// A job's duration depends on what Go has cached, so the longest of several is its usual one.
	durationsKept = 5
	// defaultDuration is the usual duration of a job that has neither an estimate nor a measurement.
	defaultDuration = time.Minute
	// minDuration keeps a job that is usually quick from looking hung on a busy machine.
	minDuration = 20 * time.Second
)

// A record holds what the CI runs of one machine and user have found.
type record struct {
	Runs int               `json:"runs"` // including the current one
	Jobs map[string]*entry `json:"jobs"` // by name

	file string
}

type entry struct {
	LastRun     int             `json:"last_run"` // the last run that completed the job, or did not have it
	Failed      bool            `json:"failed,omitempty"`
	Commit      string          `json:"commit,omitempty"`      // of the last pass
	Fingerprint string          `json:"fingerprint,omitempty"` // of the last pass
	Durations   []time.Duration `json:"durations,omitempty"`   // of the last passes
}

// loadRecord reads a record. If the file does not exist, the record is empty.
func loadRecord(file string) (*record, error) {
	r := &record{Jobs: map[string]*entry{}, file: file}
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err == nil {
		err = json.Unmarshal(data, r)
	}
	if err != nil {
		return nil, fmt.Errorf("read the record of earlier runs: %w; to start without it, delete %s", err, file)
	}
	return r, nil
}

// save replaces the file atomically, so that a killed run leaves a valid record.
func (r *record) save() error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(r.file), 0o755); err != nil {
		return err
	}
	temporary := fmt.Sprintf("%s.%d", r.file, os.Getpid())
	if err := os.WriteFile(temporary, data, 0o644); err != nil {
		return err
	}
	return os.Rename(temporary, r.file)
}

// beginRun counts a run, and gives each of its jobs an entry. It forgets the jobs that their stage
// has lost. A new job may be one of those under another name, so it inherits their wait and failure.
func (r *record) beginRun(jobs []job) {
	listed, successors := map[string]bool{}, map[string]*entry{}
	for _, j := range jobs {
		listed[j.String()] = true
		successors[j.stage.name] = &entry{LastRun: r.Runs}
	}
	for name, old := range r.Jobs {
		stageName, _, _ := strings.Cut(name, " ")
		if next := successors[stageName]; next != nil && !listed[name] {
			next.LastRun = min(next.LastRun, old.LastRun)
			next.Failed = next.Failed || old.Failed
			delete(r.Jobs, name)
		}
	}
	for _, j := range jobs {
		if r.Jobs[j.String()] == nil {
			r.Jobs[j.String()] = new(*successors[j.stage.name])
		}
	}
	r.Runs++
}

// add stores the result of a job.
func (r *record) add(outcome result, commit string) {
	e := r.entryOf(outcome.job)
	e.LastRun = r.Runs
	e.Failed = outcome.err != nil
	if !e.Failed {
		e.Commit = commit
		e.Fingerprint = outcome.fingerprint
		e.Durations = append(e.Durations[max(len(e.Durations)-durationsKept+1, 0):], outcome.wall)
	}
	r.Jobs[outcome.String()] = &e
}

// entryOf returns a job's entry. That of a setup stage is empty until the stage has run.
func (r *record) entryOf(j job) entry {
	if e := r.Jobs[j.String()]; e != nil {
		return *e
	}
	return entry{}
}

// deferrals returns how many runs in a row have deferred a job, before the current one.
func (r *record) deferrals(j job) int { return r.Runs - 1 - r.entryOf(j).LastRun }

// usual returns the time that a job is expected to take.
func (r *record) usual(j job) time.Duration {
	switch measured := r.entryOf(j).Durations; {
	case len(measured) > 0:
		return max(slices.Max(measured), minDuration)
	case j.stage.usual > 0:
		return j.stage.usual
	}
	return defaultDuration
}
