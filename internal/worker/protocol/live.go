package protocol

import "errors"

// markShareable records that a live read has not asked for its caller.
func (d *Dialogue) markShareable(seq uint64) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := d.place(seq)
	if i < 0 || !d.sent[i].Begun {
		return errors.New("internal error: the worker reported a shareable result for a call that was not running")
	}
	d.sent[i].shareable = true
	return nil
}
