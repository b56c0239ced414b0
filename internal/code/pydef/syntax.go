package pydef

import "strings"

// Syntax lists the opening brackets of a language, followed by its closing brackets.
type Syntax string

const (
	Python Syntax = "([{)]}"
	// AnyLanguage also has the angle brackets of TypeScript and JSDoc. It is only for annotations,
	// because those characters are operators in an expression.
	AnyLanguage Syntax = "([{<)]}>"
)

// Split splits text at each separator that is outside brackets and strings.
func (s Syntax) Split(text string, separator byte) []string {
	parts, _ := s.split(text, separator)
	return parts
}

func (s Syntax) split(text string, separator byte) (parts []string, balanced bool) {
	depth, begin := 0, 0
	for i := 0; i < len(text); i++ {
		c := text[i]
		switch bracket := strings.IndexByte(string(s), c); {
		case c == '\'' || c == '"':
			i += stringEnd(text[i:]) - 1
		case bracket >= len(s)/2:
			depth--
		case bracket >= 0:
			depth++
		case c == separator && depth == 0:
			parts, begin = append(parts, text[begin:i]), i+1
		}
	}
	return append(parts, text[begin:]), depth == 0
}

// CutBracket returns the contents of the bracket at the start of text, without comments, and the text
// after it.
func CutBracket(text string) (inside, rest string) {
	var b strings.Builder
	depth := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '\'', '"':
			end := stringEnd(text[i:])
			b.WriteString(text[i : i+end])
			i += end - 1
			continue
		case '#':
			for i+1 < len(text) && text[i+1] != '\n' {
				i++
			}
			continue
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			if depth--; depth == 0 {
				return b.String()[1:], text[i+1:]
			}
		}
		b.WriteByte(text[i])
	}
	return "", ""
}

// stringEnd returns the length of the Python string literal at the start of text.
func stringEnd(text string) int {
	quote := text[:1]
	if strings.HasPrefix(text, strings.Repeat(quote, 3)) {
		quote = strings.Repeat(quote, 3)
	}
	for i := len(quote); i < len(text); i++ {
		if text[i] == '\\' {
			i++
		} else if strings.HasPrefix(text[i:], quote) {
			return i + len(quote)
		}
	}
	return len(text)
}
