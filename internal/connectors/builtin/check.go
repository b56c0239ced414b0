package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

// checkTimeout limits one check of a connection.
const checkTimeout = 20 * time.Second

// checkResult is the result of a connection's function check.
type checkResult struct {
	OK      bool   `json:"ok"`
	Message string `json:"message"`
}

// checkWith returns the function check of a connection. probe uses the service without changing
// anything. It returns what it has confirmed, in words that contain no settings. passwords are the
// secrets inside variables.
//
// A problem is a result instead of an error, so that it is not retried and does not become a failure.
func (s settings) checkWith(probe func(context.Context) (string, error), passwords ...string) function {
	return func(ctx context.Context, c *call) (any, error) {
		if err := c.bind(s.Source, new(struct{})); err != nil {
			return nil, err
		}
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		confirmed, err := probe(ctx)
		switch {
		case err == nil:
			return checkResult{true, confirmed}, nil
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			return checkResult{false, fmt.Sprintf("the service did not respond within %v", checkTimeout)}, nil
		}
		message := s.withoutValues(failureOf(err).message, passwords)
		return checkResult{false, strings.Join(strings.FieldsFunc(message, unicode.IsControl), " ")}, nil // the server wrote a part of it
	}
}

// withoutValues replaces the value of each variable in a text with its name. The node masks secrets
// only in errors, and a worker does not know which variables are secrets.
func (s settings) withoutValues(text string, passwords []string) string {
	names := map[string]string{}
	for _, password := range passwords {
		names[password] = "***"
	}
	for name, value := range s.Variables {
		value = strings.TrimSpace(value)
		names[value], names[url.QueryEscape(value)] = "<"+name+">", "<"+name+">"
		if u, err := url.Parse(value); err == nil {
			password, _ := u.User.Password()
			names[password] = "***"
		}
	}
	delete(names, "")
	var pairs []string
	for _, value := range slices.SortedFunc(maps.Keys(names), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		if len(value) >= shortestMasked || word.FindString(value) != value { // a short word is replaced only as a whole
			pairs = append(pairs, value, names[value])
		}
	}
	text = strings.NewReplacer(pairs...).Replace(text)
	return word.ReplaceAllStringFunc(text, func(one string) string { return cmp.Or(names[one], one) })
}

var word = regexp.MustCompile(`\w+`)
