package api

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// An endpoint is one node's address, with the credentials for it.
type endpoint struct {
	url, token string
	http       http.RoundTripper // follows no redirects
}

func newEndpoint(address, token string, transport http.RoundTripper) (endpoint, error) {
	u, err := parseAddress(address)
	if err != nil {
		return endpoint{}, err
	}
	stored := loginFor(u)
	if token == "" {
		token, err = stored.tokenFor(u)
	}
	if transport == nil {
		transport = &http.Transport{DialContext: (&net.Dialer{Timeout: 5 * time.Second}).DialContext, TLSClientConfig: stored.trust(),
			MaxIdleConnsPerHost: 256, IdleConnTimeout: 30 * time.Second, DisableCompression: true}
	}
	return endpoint{u.String(), token, transport}, err
}

// A login is what flowcli login has stored for one network.
type login struct {
	Addresses        []string
	Token, Authority string
	Listeners        []int // the users who may listen at a loopback address
}

func loginFor(u *url.URL) login {
	home, _ := os.UserHomeDir()
	text, err := os.ReadFile(filepath.Join(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(home, ".config")), "elasticflow", "credentials"))
	var logins []login
	if err == nil && json.Unmarshal(text, &logins) == nil {
		for _, l := range logins {
			if slices.Contains(l.Addresses, u.Host) {
				return l
			}
		}
	}
	return login{}
}

// trust adds the network's own certificate authority to those of the system.
func (l login) trust() *tls.Config {
	if l.Authority == "" {
		return nil
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM([]byte(l.Authority))
	return &tls.Config{RootCAs: roots}
}

// tokenFor returns the token from the environment, or else the stored one.
func (l login) tokenFor(u *url.URL) (string, error) {
	// A function's token is valid only on its own node.
	own, err := parseAddress(os.Getenv("FLOW_API"))
	if token := strings.TrimSpace(os.Getenv("FLOW_TOKEN")); token != "" && (!strings.HasPrefix(token, "flow_worker_") || err == nil && own.Host == u.Host) {
		return token, nil
	}
	if file := os.Getenv("FLOW_TOKEN_FILE"); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return "", Errorf(ErrInvalid, "cannot read the token file in FLOW_TOKEN_FILE: %v", err)
		}
		return strings.TrimSpace(string(text)), nil
	}
	if len(l.Listeners) > 0 && u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()) {
		for _, uid := range listeners(u.Port()) {
			if !slices.Contains(l.Listeners, uid) {
				return "", Errorf(ErrDenied, "the program that listens at %s now belongs to another user (uid %d), so your token was not sent; run flowcli login again", u.Host, uid)
			}
		}
	}
	return l.Token, nil
}

// listeners returns the users who listen on a port. Only Linux reports them.
func listeners(port string) (uids []int) {
	number, _ := strconv.Atoi(port)
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(file)
		for line := range strings.Lines(string(text)) {
			if row := strings.Fields(line); len(row) > 7 && row[3] == "0A" && strings.HasSuffix(row[1], fmt.Sprintf(":%04X", number)) {
				uid, _ := strconv.Atoi(row[7])
				uids = append(uids, uid)
			}
		}
	}
	return uids
}
