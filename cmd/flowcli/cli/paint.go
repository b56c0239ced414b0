package cli

import "github.com/elasticcode/flow/cmd/flowcli/view"

// plain resets the colour of a terminal.
const plain = "\x1b[0m"

// colourful says whether a stream shows colours: a terminal, unless told not to.
func (c *CLI) colourful(stream any) bool {
	return !c.NoColor && c.Getenv("NO_COLOR") == "" && c.Getenv("TERM") != "dumb" && IsTerminal(stream)
}

func (c *CLI) Paint(stream any, colour, text string) string {
	s, ok := stream.(*Screen)
	if colour == "" || !ok || !c.colourful(stream) {
		return text
	}
	return s.Colour(colour) + text + s.Colour(plain)
}

// colourOf gives the cells of states the colour of how good they are.
func colourOf(header, cell string) string {
	if header != "State" && header != "Status" {
		return ""
	}
	switch cell {
	case "finished", "running", "ready", "up", "OK", "healthy":
		return view.Green
	case "failed", "expired", "down", "FAIL", "failing":
		return view.Red
	case "queued", "waiting", "starting", "building", "paused", "deleting", "WARN":
		return view.Yellow
	}
	return ""
}
