package config

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
)

// forTest checks the configuration of a node with a test clock. A log's time never goes back, so such
// a node must not touch a real network's data.
func (c Config) forTest() (Config, error) {
	switch {
	case !c.TestClock && c.TestRelay != "":
		return c, errors.New("--test-relay: requires --test-clock")
	case !c.TestClock:
		return c, nil
	case len(c.Join) > 0 || c.Role != "" || !IsLoopback(c.Bind):
		return c, errors.New("--test-clock: a test node runs alone on the loopback address; remove --join, --role and --bind")
	}
	if files, _ := os.ReadDir(c.Data); c.Data == "" || len(files) > 0 { // the node reports other errors when it opens the directory
		return c, fmt.Errorf("--test-clock: --data %q must name a new or empty directory", c.Data)
	}
	c.Key = base64.StdEncoding.EncodeToString([]byte(rand.Text()[:24])) // no other node can gossip with it
	return c, nil
}
