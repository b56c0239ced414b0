package builtin

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/pem"
	"net"
	"net/http/httptest"
	"net/textproto"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/elasticcode/flow/internal/worker"
)

// trustedTLS returns the configuration of a server that this process trusts. Go loads the trusted
// certificates only once, so no earlier test may verify a certificate without calling this function.
func trustedTLS(t *testing.T) *tls.Config {
	server := httptest.NewTLSServer(nil)
	server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", file)
	return &tls.Config{Certificates: server.TLS.Certificates}
}

// converseWithLogin offers one mechanism, and accepts the password "right". It disconnects as soon as
// it has accepted an email.
func converseWithLogin(c *textproto.Conn, mechanism string) {
	defer c.Close()
	for reply := "220 ready"; c.PrintfLine("%s", reply) == nil; {
		line, err := c.ReadLine()
		switch reply = "250 ok"; {
		case err != nil:
			return
		case strings.HasPrefix(line, "EHLO"):
			reply = "250-hello\r\n250 AUTH " + mechanism
		case strings.HasPrefix(line, "AUTH"):
			if mechanism == "LOGIN" {
				for range 2 {
					c.PrintfLine("334 Pw==")
					line, _ = c.ReadLine()
				}
			}
			secret, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(line, "AUTH PLAIN "))
			if reply = "535 wrong password"; strings.HasSuffix(string(secret), "right") {
				reply = "235 welcome"
			} else if strings.HasSuffix(string(secret), "busy") {
				reply = "454 try later"
			}
		case line == "DATA":
			c.PrintfLine("354 continue")
			c.ReadDotBytes()
			c.PrintfLine("250 queued")
			return
		}
	}
}

func TestMailLogin(t *testing.T) {
	config := trustedTLS(t)
	for _, c := range []struct{ tls, mechanism, password, want string }{
		{"implicit", "PLAIN", "right", `{"message_id"`},
		{"implicit", "LOGIN", "right", `{"message_id"`},
		{"implicit", "PLAIN", "wrong", "MailError"},
		{"implicit", "PLAIN", "busy", "retry 0 MailError"},
		{"none", "PLAIN", "right", "MailError: cannot log in"},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
		if c.tls == "implicit" {
			l = tls.NewListener(l, config)
		}
		go func() {
			if conn, err := l.Accept(); err == nil {
				converseWithLogin(textproto.NewConn(conn), c.mechanism)
			}
		}()
		host, port, _ := net.SplitHostPort(l.Addr().String())
		mailer := connect(t, settings{Source: "mail", Variables: map[string]string{"HOST": host, "PORT": port, "TLS": c.tls, "FROM": "a@example.com", "USERNAME": "a", "PASSWORD": c.password}})
		mailer.send(worker.Work{Function: "send"}, `{"to": "b@example.com", "subject": "", "body": ""}`)
		if got := mailer.outcome(); !strings.HasPrefix(got, c.want) {
			t.Errorf("%v: got %s", c, got)
		}
	}
}
