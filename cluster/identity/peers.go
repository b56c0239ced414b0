package identity

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const peersFile = "peers"

// Peers are the gossip addresses of the other nodes of the network, as this
// node knew them last. They are a hint: without them those named by --join
// must do.
func (d *Directory) Peers() []string {
	b, err := os.ReadFile(filepath.Join(d.path, peersFile))
	if err != nil {
		return nil
	}
	// A damaged line would name some other host or port.
	complete := b[:bytes.LastIndexByte(b, '\n')+1]
	return slices.DeleteFunc(strings.Fields(string(complete)), func(address string) bool {
		return strings.ContainsFunc(address, func(r rune) bool { return r < ' ' || r > '~' })
	})
}

// SetPeers keeps the addresses for the next start.
func (d *Directory) SetPeers(addresses []string) error {
	return d.replace(peersFile, []byte(strings.Join(addresses, "\n")+"\n"))
}
