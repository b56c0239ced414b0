package main

import "github.com/elasticcode/flow/cmd/flowcli/display"

// Colours of a terminal.
const (
	red    = display.Red
	green  = display.Green
	yellow = display.Yellow
	bold   = display.Bold
	plain  = "\x1b[0m"
)

// colourful says whether a stream shows colours: a terminal, unless told not to.
func (c *cli) colourful(stream any) bool {
	return !c.noColor && c.getenv("NO_COLOR") == "" && c.getenv("TERM") != "dumb" && isTerminal(stream)
}

func (c *cli) paint(stream any, colour, text string) string {
	s, ok := stream.(*screen)
	if colour == "" || !ok || !c.colourful(stream) {
		return text
	}
	return s.colour(colour) + text + s.colour(plain)
}

// colourOf gives the cells of states the colour of how good they are.
func colourOf(header, cell string) string {
	if header != "State" && header != "Status" {
		return ""
	}
	switch cell {
	case "finished", "running", "ready", "up", "OK", "healthy":
		return green
	case "failed", "expired", "down", "FAIL", "failing":
		return red
	case "queued", "waiting", "starting", "building", "paused", "deleting", "WARN":
		return yellow
	}
	return ""
}
