package guard

import (
	"context"
	"regexp"

	"github.com/elasticcode/flow/messages"
)

var givenToken = regexp.MustCompile(`^` + tokenPrefix + `[a-z0-9]{12}_[A-Za-z0-9]{32,128}$`)

// checkGivenToken validates a token that the caller has generated. Nobody can verify that its secret is
// random, so only admins may choose one.
func (g *Guard) checkGivenToken(ctx context.Context, token string) error {
	const op = "add token"
	switch {
	case !g.MayAll(ctx):
		return messages.Errorf(messages.Denied, op, "", "only admins can choose the value of a new token").WithHint("omit --from-file")
	case !givenToken.MatchString(token):
		return messages.Errorf(messages.Invalid, op, "", "the token does not have the form %sNAME_SECRET", tokenPrefix).
			WithHint("NAME is 12 lowercase letters or digits, and SECRET is 32 to 128 random letters or digits")
	}
	return nil
}
