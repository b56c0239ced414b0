package argv

import "github.com/spf13/cobra"

// AnyFlag stands in Guess for each long flag that is not there and is near no other.
const AnyFlag = "--"

const guessKey = "flow_guess "

// Guess gives a command the hint for words that people try with it, and that it does not have: commands, or flags with their dashes.
func Guess(cmd *cobra.Command, hint string, words ...string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	for _, word := range words {
		cmd.Annotations[guessKey+word] = hint
	}
}

func (r *reader) guessed(word string) string { return r.command.Annotations[guessKey+word] }
