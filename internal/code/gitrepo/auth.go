package gitrepo

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/transport"
	gitssh "github.com/go-git/go-git/v5/plumbing/transport/ssh"
	"github.com/kevinburke/ssh_config"
	sshagent "github.com/xanzy/ssh-agent"
	"golang.org/x/crypto/ssh"
)

// auth gives what an address needs beside what it says itself. https takes
// name and token from the address; ssh, the keys that the ssh program would offer.
func (a Address) auth() (transport.AuthMethod, error) {
	if a.path != "" || strings.HasPrefix(a.url, "https://") {
		return nil, nil
	}
	endpoint, err := transport.NewEndpoint(a.url)
	if err != nil || endpoint.Password != "" {
		return nil, err
	}
	user := cmp.Or(endpoint.User, ssh_config.Get(endpoint.Host, "User"), gitssh.DefaultUsername)
	if a.deploy != nil {
		a.deploy.user = user
		return a.deploy, nil
	}
	return &sshKeys{user: user, host: endpoint.Host}, nil
}

// sshKeys offers a server all keys that there are: a server takes one of them,
// and which one, only it knows. The host's own key is left to the library: it
// asks for one of those that are known (go-git's ssh/common.go, connect).
type sshKeys struct{ user, host string }

func (k *sshKeys) Name() string   { return gitssh.PublicKeysCallbackName }
func (k *sshKeys) String() string { return "user: " + k.user + ", name: " + k.Name() }

func (k *sshKeys) ClientConfig() (*ssh.ClientConfig, error) {
	return &ssh.ClientConfig{User: k.user, Auth: []ssh.AuthMethod{ssh.PublicKeysCallback(k.signers)}}, nil
}

// signers gives the keys of the agent, when one runs, and those of the user's
// files that have no passphrase.
func (k *sshKeys) signers() ([]ssh.Signer, error) {
	var all []ssh.Signer
	if agent, connection, err := sshagent.New(); err == nil {
		if held, err := agent.Signers(); err == nil {
			all = append(all, held...)
		} else if connection != nil {
			connection.Close()
		}
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return all, nil
	}
	files := ssh_config.GetAll(k.host, "IdentityFile")
	for _, name := range []string{"id_ed25519", "id_ecdsa", "id_rsa"} {
		files = append(files, filepath.Join(home, ".ssh", name))
	}
	for _, file := range files {
		if rest, ok := strings.CutPrefix(file, "~/"); ok {
			file = filepath.Join(home, rest)
		}
		text, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		if key, err := ssh.ParsePrivateKey(text); err == nil {
			all = append(all, key)
		}
	}
	return all, nil
}
