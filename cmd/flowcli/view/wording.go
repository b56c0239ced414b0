package view

// A Wording chooses between two versions of a text for stdout. Scripts depend on the classic version,
// so it never changes. The plain version is for people at a terminal.
type Wording func(plain, classic string) string

// PlainWording is the wording for stderr, which scripts do not parse.
func PlainWording(plain, _ string) string { return plain }
