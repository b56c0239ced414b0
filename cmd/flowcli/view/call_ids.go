package view

import "github.com/elasticcode/flow/messages"

// LastCall is the ID alias for the user's latest call, or latest workflow in workflow commands.
const LastCall = "last"

// IsShortID reports whether text has the form of an abbreviated call ID.
func IsShortID(text string) bool {
	_, notFull := messages.ParseCallID(text)
	_, err := messages.ParseIDPattern(text)
	return notFull != nil && err == nil
}

func IDText(b []byte) string {
	id := messages.CallIDFrom(b)
	if id.IsZero() {
		return ""
	}
	return id.String()
}
