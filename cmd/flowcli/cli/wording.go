package cli

// Say is the wording for this run's stdout.
func (c *CLI) Say(plain, classic string) string {
	if c.HumanReadable() {
		return plain
	}
	return classic
}

// HumanReadable reports whether stdout is formatted for reading instead of parsing.
func (c *CLI) HumanReadable() bool {
	return c.Format == FormatTable || (c.Format == "" || c.Format == FormatWide) && IsTerminal(c.Out)
}
