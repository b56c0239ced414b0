// Package credentials finds the token that a client sends, and stores the tokens of logins. A token
// is sent only to the nodes that it was issued for.
package credentials

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Login holds the credentials of one login to a network.
type Login struct {
	Addresses []string `json:"addresses"` // the nodes, as host:port
	User      string   `json:"user"`
	Token     string   `json:"token"`
	Given     string   `json:"given,omitempty"`     // the addresses as typed, comma-separated; empty in logins saved by earlier releases
	Authority string   `json:"authority,omitempty"` // PEM of the nodes' certificate authority; empty without TLS or if the system trusts it
	Listeners []int    `json:"listeners,omitempty"` // uids that owned the nodes' ports on this machine; empty for remote nodes
	From      string   `json:"-"`                   // where Find found the token, for display
}

// Path returns the file that stores logins: $XDG_CONFIG_HOME/elasticflow/credentials.
func Path(getenv func(string) string) (string, error) {
	if dir := getenv("XDG_CONFIG_HOME"); dir != "" {
		return filepath.Join(dir, "elasticflow", "credentials"), nil
	}
	if home := getenv("HOME"); home != "" {
		return filepath.Join(home, ".config", "elasticflow", "credentials"), nil
	}
	return "", errors.New("cannot locate the credentials file: neither XDG_CONFIG_HOME nor HOME is set")
}

// Find returns the credentials for the given nodes. It checks FLOW_TOKEN, FLOW_TOKEN_FILE and the
// stored logins, in that order. If there are no credentials, found is false.
func Find(getenv func(string) string, addresses []string) (l Login, found bool, err error) {
	if token := strings.TrimSpace(getenv("FLOW_TOKEN")); token != "" && isFor(token, getenv, addresses) {
		l.Token, l.From = token, "FLOW_TOKEN"
	} else if file := getenv("FLOW_TOKEN_FILE"); file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return l, false, fmt.Errorf("cannot read the token from FLOW_TOKEN_FILE: %w", err)
		}
		l.Token, l.From = strings.TrimSpace(string(text)), "FLOW_TOKEN_FILE ("+file+")"
	}
	logins, err := read(getenv)
	if err != nil {
		return l, l.Token != "", err
	}
	for _, known := range logins {
		if slices.ContainsFunc(addresses, func(a string) bool { return slices.Contains(known.Addresses, Host(a)) }) {
			if l.Token != "" {
				known.Token, known.User, known.From = l.Token, "", l.From
				return known, true, nil
			}
			if err := known.checkPort(addresses); err != nil {
				return l, false, err
			}
			known.From, _ = Path(getenv) // cannot fail: the file was just read
			return known, true, nil
		}
	}
	return l, l.Token != "", nil
}

// isFor reports whether a token should be sent to the addresses. The token that a node issues to a
// function is valid only at that node, so the function calls other nodes without it.
func isFor(token string, getenv func(string) string, addresses []string) bool {
	return !strings.HasPrefix(token, "flow_worker_") || len(addresses) == 1 && Host(addresses[0]) == Host(getenv("FLOW_API"))
}

// Last returns the addresses of the most recent login as they were typed, or "" if there is none.
func Last(getenv func(string) string) string {
	logins, err := read(getenv)
	if err != nil || len(logins) == 0 {
		return ""
	}
	return logins[len(logins)-1].Given
}

// Host returns the host:port of an address, which may be a URL.
func Host(address string) string {
	if _, rest, ok := strings.Cut(address, "://"); ok {
		address = rest
	}
	host, _, _ := strings.Cut(address, "/")
	return host
}

func read(getenv func(string) string) (logins []Login, err error) {
	path, err := Path(getenv)
	if err != nil {
		return nil, nil // no configuration directory, so no logins
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &logins)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the credentials in %s: %w", path, err)
	}
	return logins, nil
}

// Keep stores a login, replacing any login to the same nodes.
func Keep(getenv func(string) string, l Login) error {
	return change(getenv, l.Addresses, &l)
}

// Forget removes the stored login to the given nodes.
func Forget(getenv func(string) string, addresses []string) error {
	return change(getenv, addresses, nil)
}

func change(getenv func(string) string, addresses []string, fresh *Login) error {
	path, err := Path(getenv)
	if err != nil {
		return err
	}
	logins, err := read(getenv)
	if err != nil {
		return err
	}
	logins = slices.DeleteFunc(logins, func(l Login) bool {
		return slices.ContainsFunc(addresses, func(a string) bool { return slices.Contains(l.Addresses, Host(a)) })
	})
	if fresh != nil {
		kept := *fresh
		kept.Addresses = nil
		for _, a := range fresh.Addresses {
			if host := Host(a); !slices.Contains(kept.Addresses, host) {
				kept.Addresses = append(kept.Addresses, host)
			}
		}
		logins = append(logins, kept)
	}
	text, err := json.MarshalIndent(logins, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("cannot save credentials: %w", err)
	}
	next := path + ".new"
	if err := os.WriteFile(next, append(text, '\n'), 0o600); err != nil {
		return fmt.Errorf("cannot save credentials: %w", err)
	}
	return os.Rename(next, path)
}
