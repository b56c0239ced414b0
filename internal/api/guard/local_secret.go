package guard

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/elasticcode/flow/internal/api/rpc"
	"github.com/elasticcode/flow/messages"
)

// LocalSecret proves that a client can read the files of the node's OS user. The clients of a tunnel
// cannot.
type LocalSecret struct {
	Token string
	// Relist lets clients find the secret again. It is called before a program of the node's OS user is
	// refused, because the file may have been edited.
	Relist func()
	// ProgramsFile stores the list of outdated programs across restarts.
	ProgramsFile string
}

const (
	// localPrefix starts the local secret and its sessions, as in package credentials.
	localPrefix = "flowlocal_"

	localCodeLife    = time.Hour // a link is printed when a node starts, and often used later
	localSessionLife = 12 * time.Hour
)

var errLocalSecret = rpc.Unauthenticated{Refusal: messages.Errorf(messages.Denied, "call", "", "authentication required: the local secret is outdated, or local trust does not apply to this request").
	WithHint("local trust needs a direct connection from the user that runs the node, with the node's HOME and XDG_CONFIG_HOME; otherwise log in with `flowcli login`")}

// localTokenOf returns the local secret or session that a request claims to have, or "".
func localTokenOf(header http.Header) string {
	if token := bearerOf(header); strings.HasPrefix(token, localPrefix) {
		return token
	}
	return ""
}

// hasLocalSecret reports whether a request has the local secret, or a session that has not expired.
func (g *Guard) hasLocalSecret(header http.Header) bool {
	token := localTokenOf(header)
	if token == "" || g.config.Local == nil {
		return false
	}
	if hmac.Equal([]byte(token), []byte(g.config.Local.Token)) {
		return true
	}
	text, _, _ := strings.Cut(strings.TrimPrefix(token, localPrefix), "_")
	ends, err := strconv.ParseInt(text, 10, 64)
	return err == nil && g.config.Now().UnixMicro() < ends && hmac.Equal([]byte(token), []byte(g.localSession(ends)))
}

// localSession returns what a browser gets instead of the local secret. It is not stored, so it needs
// no quorum and outlasts a restart.
func (g *Guard) localSession(ends int64) string {
	mac := hmac.New(sha256.New, []byte(g.config.Local.Token))
	fmt.Fprint(mac, ends)
	return fmt.Sprintf("%s%d_%x", localPrefix, ends, mac.Sum(nil))
}

// LocalCode returns a one-time code with which a browser of the node's OS user gets local trust. The
// guard must have a local secret.
func (g *Guard) LocalCode() (*messages.Credential, error) {
	now := g.config.Now()
	ends := now.Add(localSessionLife).UnixMicro()
	session := &messages.Credential{Token: g.localSession(ends), User: g.config.Founder, Ends: ends}
	return g.codes.add(code{token: session, ends: now.Add(localCodeLife), local: true}, now)
}

// withoutToken returns the caller of a request that has neither a token nor a password. It returns nil
// if the request has no credentials.
func (g *Guard) withoutToken(p *policy, r *http.Request) *caller {
	if g.isLocalUser(p, r) {
		return &caller{}
	}
	if g.config.Local != nil && !isPublic(r.URL.Path) && g.isOwnConnection(r, false) {
		g.config.Local.Relist()
	}
	if localTokenOf(r.Header) != "" {
		return &caller{refused: errLocalSecret}
	}
	return nil
}
