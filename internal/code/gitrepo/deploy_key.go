package gitrepo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// deployKey is the SSH key for one repository, with the known keys of its host. It is used through
// go-git, because the ssh program would need the key in a file.
type deployKey struct {
	user   string
	signer ssh.Signer
	hosts  []ssh.PublicKey
}

func newDeployKey(private, hosts string) (*deployKey, error) {
	signer, err := ssh.ParsePrivateKey([]byte(private))
	if err != nil {
		return nil, fmt.Errorf("cannot parse the deploy key: %w", err)
	}
	k := &deployKey{signer: signer}
	for line := range strings.Lines(hosts) {
		// A host name before the key is parsed as authorized_keys options, and ignored.
		if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line)); err == nil {
			k.hosts = append(k.hosts, key)
		}
	}
	if len(k.hosts) == 0 {
		return nil, errors.New("cannot parse the host key")
	}
	return k, nil
}

func (k *deployKey) Name() string   { return "deploy key" }
func (k *deployKey) String() string { return ssh.FingerprintSHA256(k.signer.PublicKey()) }

// ClientConfig requests only the known host key algorithms. With a custom callback, go-git does not
// set them (ssh/common.go, connect).
func (k *deployKey) ClientConfig() (*ssh.ClientConfig, error) {
	c := &ssh.ClientConfig{User: k.user, Auth: []ssh.AuthMethod{ssh.PublicKeys(k.signer)}, HostKeyCallback: k.knows}
	for _, key := range k.hosts {
		if key.Type() == ssh.KeyAlgoRSA {
			c.HostKeyAlgorithms = append(c.HostKeyAlgorithms, ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256)
		} else {
			c.HostKeyAlgorithms = append(c.HostKeyAlgorithms, key.Type())
		}
	}
	return c, nil
}

// run returns the output of a command on a host, up to maxLFSResponse bytes.
func (k *deployKey) run(ctx context.Context, hostPort, command string) ([]byte, error) {
	config, err := k.ClientConfig()
	if err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", hostPort)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	secured, channels, requests, err := ssh.NewClientConn(conn, hostPort, config)
	if err != nil {
		return nil, err
	}
	session, err := ssh.NewClient(secured, channels, requests).NewSession()
	if err != nil {
		return nil, err
	}
	printed, err := session.StdoutPipe()
	if err == nil {
		err = session.Start(command)
	}
	if err != nil {
		return nil, err
	}
	out, err := io.ReadAll(io.LimitReader(printed, maxLFSResponse))
	if err != nil || len(out) == maxLFSResponse {
		return out, err
	}
	return out, session.Wait()
}

func (k *deployKey) knows(_ string, _ net.Addr, shown ssh.PublicKey) error {
	if !slices.ContainsFunc(k.hosts, func(key ssh.PublicKey) bool { return bytes.Equal(key.Marshal(), shown.Marshal()) }) {
		return fmt.Errorf("the server's host key %s does not match --host-key", ssh.FingerprintSHA256(shown))
	}
	return nil
}
