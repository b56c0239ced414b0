package main

// say is the wording for this run's stdout.
func (c *cli) say(plain, classic string) string {
	if c.forPeople() {
		return plain
	}
	return classic
}

// plainWording is the wording for stderr, which scripts do not parse.
func plainWording(plain, _ string) string { return plain }

// forPeople reports whether stdout is formatted for reading instead of parsing.
func (c *cli) forPeople() bool {
	return c.format == asTable || (c.format == "" || c.format == asWide) && isTerminal(c.out)
}
