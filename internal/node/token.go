package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client/credentials"
	"github.com/elasticcode/flow/cluster/identity"
	"github.com/elasticcode/flow/cluster/trust"
	"github.com/elasticcode/flow/internal/discovery"
	"github.com/elasticcode/flow/internal/node/config"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// tokenTimeout is the timeout for the node's response.
const tokenTimeout = 20 * time.Second

// AdminToken requests an admin token from the node that runs on a data directory. The caller must
// be able to read that directory. If address is empty, the node's API is discovered among this
// user's nodes. The user is created if necessary, and defaults to the user of this process.
func AdminToken(ctx context.Context, data, address, user string) (*messages.Credential, error) {
	secret, err := secretIn(data)
	if err != nil {
		return nil, err
	}
	authority, err := secret.Authority(time.Now)
	if err != nil {
		return nil, err
	}
	if address = cmp.Or(credentials.Host(address), apiOf(data)); address == "" {
		return nil, fmt.Errorf("none of your running nodes uses the data directory %s; start the node, or give its address with --api HOST:PORT", data)
	}
	ctx, cancel := context.WithTimeout(ctx, tokenTimeout)
	defer cancel()
	user = cmp.Or(user, systemUser())
	client := authority.Client()
	defer client.CloseIdleConnections()
	made, err := messagesconnect.NewAccessClient(client, "https://"+address).Login(ctx, connect.NewRequest(&messages.LoginRequest{User: user, Proof: secret.Proof(time.Now(), user)}))
	if err != nil {
		return nil, fmt.Errorf("cannot get a token from the node at %s: %w", address, cmp.Or(errors.Unwrap(err), err))
	}
	return made.Msg, nil
}

// AuthorityPEM returns the certificate of the authority that signs the API certificates of a network.
func AuthorityPEM(data string) ([]byte, error) {
	secret, err := secretIn(data)
	if err != nil {
		return nil, err
	}
	authority, err := secret.Authority(time.Now)
	if err != nil {
		return nil, err
	}
	return authority.PEM(), nil
}

// secretIn reads the network secret of a data directory.
func secretIn(data string) (*trust.Secret, error) {
	secret, err := trust.ReadFile(filepath.Join(data, trust.SecretFile))
	if errors.Is(err, fs.ErrNotExist) { // a default data directory of an earlier release has no copy
		secret, err = trust.ReadFile(config.Config{}.SecretFiles(filepath.Clean(data)).Shared)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not contain the file %s: either the path is not a data directory, or the network has no authentication and needs no token", data, trust.SecretFile)
	}
	return secret, err
}

// apiOf returns the API address of the node that runs on a data directory, or "".
func apiOf(data string) string {
	who, unread := identity.Read(data)
	dir, err := discovery.Dir()
	if unread != nil || err != nil {
		return ""
	}
	live, _ := discovery.Live(dir) // on error, no node is found
	for _, e := range live {
		if e.Node == string(who.Node) {
			return e.API
		}
	}
	return ""
}
