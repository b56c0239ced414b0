package gitrepo

import (
	"context"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/elasticcode/flow/internal/code/codetest"
	"github.com/elasticcode/flow/messages"
)

// sshHost is a git server on loopback. The user knows one of its two host keys, and it accepts the
// user's key file.
type sshHost struct {
	t       *testing.T
	home    string
	address string
}

func newSSHHost(t *testing.T) *sshHost {
	t.Helper()
	h := &sshHost{t: t, home: t.TempDir()}
	t.Setenv("HOME", h.home)
	t.Setenv("SSH_KNOWN_HOSTS", "")
	_, own, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(own, "")
	if err != nil {
		t.Fatal(err)
	}
	h.write(".ssh/id_ed25519", string(pem.EncodeToMemory(block)))
	admitted := string(signer(t, own).PublicKey().Marshal())
	c := &ssh.ServerConfig{PublicKeyCallback: func(_ ssh.ConnMetadata, k ssh.PublicKey) (*ssh.Permissions, error) {
		if string(k.Marshal()) != admitted {
			return nil, fmt.Errorf("unknown key")
		}
		return nil, nil
	}}
	_, known, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	unknown, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c.AddHostKey(signer(t, unknown))
	c.AddHostKey(signer(t, known))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	h.address = l.Addr().String()
	host, port, _ := net.SplitHostPort(h.address)
	h.write(".ssh/known_hosts", fmt.Sprintf("[%s]:%s %s", host, port, ssh.MarshalAuthorizedKey(signer(t, known).PublicKey())))
	go accept(l, func(conn net.Conn) { serveGit(conn, c) })
	return h
}

func accept(l net.Listener, serve func(net.Conn)) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go serve(conn)
	}
}

func signer(t *testing.T, key any) ssh.Signer {
	t.Helper()
	s, err := ssh.NewSignerFromKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (h *sshHost) write(name, text string) {
	h.t.Helper()
	file := filepath.Join(h.home, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// agentWithAnotherKey runs an ssh agent with a key that the host rejects.
func (h *sshHost) agentWithAnotherKey() {
	h.t.Helper()
	ring := agent.NewKeyring()
	_, other, err := ed25519.GenerateKey(rand.Reader)
	if err == nil {
		err = ring.Add(agent.AddedKey{PrivateKey: other})
	}
	if err != nil {
		h.t.Fatal(err)
	}
	socket := filepath.Join(h.t.TempDir(), "agent")
	l, err := net.Listen("unix", socket)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() { l.Close() })
	h.t.Setenv("SSH_AUTH_SOCK", socket)
	go accept(l, func(conn net.Conn) { _ = agent.ServeAgent(ring, conn) })
}

// serveGit runs git-upload-pack, and responds to git-lfs-authenticate by echoing the request.
func serveGit(conn net.Conn, c *ssh.ServerConfig) {
	_, channels, requests, err := ssh.NewServerConn(conn, c)
	if err != nil {
		return
	}
	go ssh.DiscardRequests(requests)
	for opened := range channels {
		channel, requests, err := opened.Accept()
		if err != nil {
			return
		}
		go func() {
			for r := range requests {
				var line struct{ Text string }
				if ssh.Unmarshal(r.Payload, &line) == nil && strings.HasPrefix(line.Text, "git-lfs-authenticate ") {
					_ = r.Reply(true, nil)
					fmt.Fprintf(channel, `{"href": "https://127.0.0.1/lfs", "header": {"Asked": %q}}`, line.Text)
					_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Status uint32 }{}))
					channel.Close()
					continue
				}
				if r.Type != "exec" || ssh.Unmarshal(r.Payload, &line) != nil || !strings.HasPrefix(line.Text, "git-upload-pack '") {
					_ = r.Reply(r.Type == "env", nil)
					continue
				}
				_ = r.Reply(true, nil)
				cmd := exec.Command("git", "upload-pack", strings.Trim(strings.TrimPrefix(line.Text, "git-upload-pack "), "'"))
				cmd.Stdout, cmd.Stderr = channel, channel.Stderr()
				in, err := cmd.StdinPipe()
				if err == nil {
					go func() { _, _ = io.Copy(in, channel); in.Close() }()
					err = cmd.Run()
				}
				status := struct{ Status uint32 }{0}
				if err != nil {
					status.Status = 128
				}
				_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(status))
				channel.Close()
			}
		}()
	}
}

// Only one of two host keys is known, and the agent, if any, has the wrong key.
func TestSSHUsesTheUsersKeysAndKnownHosts(t *testing.T) {
	r := codetest.NewRepository(t, map[string]string{"m.py": ""})
	head, err := r.Git.Head()
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range []bool{true, false} {
		for _, with := range []string{"no agent", "an agent", "an agent that is gone"} {
			t.Run(fmt.Sprintf("git program %v, %s", program, with), func(t *testing.T) {
				h := newSSHHost(t)
				t.Setenv("SSH_AUTH_SOCK", "")
				switch with {
				case "an agent":
					h.agentWithAnotherKey()
				case "an agent that is gone":
					t.Setenv("SSH_AUTH_SOCK", filepath.Join(h.home, "nothing"))
				}
				s := newMirrors(t)
				if !program {
					s.Git = ""
				} else if _, err := exec.LookPath("ssh"); err != nil {
					t.Skip("there is no ssh program")
				}
				// ssh takes the user's home from the system, and not from HOME.
				t.Setenv("GIT_SSH_COMMAND", fmt.Sprintf("ssh -F none -o BatchMode=yes -o UserKnownHostsFile=%s -i %s", filepath.Join(h.home, ".ssh/known_hosts"), filepath.Join(h.home, ".ssh/id_ed25519")))
				p := &messages.Processor{Gitrepo: "ssh://git@" + h.address + r.Dir, Module: "m"}
				if got, err := s.Resolve(context.Background(), p); err != nil || got != head.Hash().String() {
					t.Errorf("%s %v, want %s", got, err, head.Hash())
				}
				text, err := os.ReadFile(filepath.Join(h.home, ".ssh", "known_hosts"))
				if err != nil {
					t.Fatal(err)
				}
				h.write(".ssh/known_hosts", strings.Replace(string(text), "[127.0.0.1]", "[127.0.0.2]", 1))
				_, err = s.Resolve(context.Background(), p)
				if err == nil {
					t.Error("a host whose key nobody knows is taken")
				} else if program {
					codetest.WantError(t, err, messages.Denied, "Host key verification failed", "run ssh HOST once")
				}
			})
		}
	}
}
