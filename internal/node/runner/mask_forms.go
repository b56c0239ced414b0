package runner

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// printedForms returns the ways in which programs commonly print a secret: the whole value and each
// of its lines, both plain and escaped. Pieces shorter than shortestMasked are left out.
func printedForms(secret string) (forms []string) {
	if len(secret) < shortestMasked {
		return nil
	}
	query := url.QueryEscape(secret)
	path := strings.ReplaceAll(query, "+", "%20")
	forms = []string{query, path, strings.ReplaceAll(path, "%2F", "/"), base64.RawStdEncoding.EncodeToString([]byte(secret))}
	pieces := []string{secret, strings.TrimSpace(secret)}
	for _, line := range strings.FieldsFunc(secret, func(r rune) bool { return r == '\n' || r == '\r' }) {
		pieces = append(pieces, strings.TrimSpace(line))
	}
	for _, piece := range unique(pieces) {
		if len(piece) >= shortestMasked {
			for _, once := range escapedForms(piece) {
				forms = append(forms, escapedForms(once)...) // such as JSON text inside a Python dict
			}
		}
	}
	return unique(forms)
}

func unique(texts []string) []string {
	slices.Sort(texts)
	return slices.Compact(texts)
}

// escapedForms returns text itself and its forms inside string literals, without the quotes.
func escapedForms(text string) []string {
	return unique([]string{
		text,
		escape(text, '"', jsonRune),
		escape(text, '"', asciiJSONRune),
		escape(text, '"', reprRune),
		escape(text, '\'', reprRune),
		escape(text, '"', bytesRune),
		escape(text, '\'', bytesRune),
		strings.ReplaceAll(text, `'`, `'\''`), // set -x in bash
		strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "`", "\\`").Replace(text), // export -p in bash
	})
}

// escape applies the escapes that Python, JavaScript and JSON share, and other to all other runes.
func escape(text string, quote rune, other func(rune) string) string {
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError)):
			fmt.Fprintf(&b, `\x%02x`, text[i]) // a binary secret, which only a bytes literal can hold
		case r == '\\' || r == quote:
			b.WriteString(`\` + string(r))
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\r':
			b.WriteString(`\r`)
		case r == '\t':
			b.WriteString(`\t`)
		case ' ' <= r && r <= '~':
			b.WriteRune(r)
		default:
			b.WriteString(other(r))
		}
	}
	return b.String()
}

// jsonRune writes a rune as JSON.stringify does.
func jsonRune(r rune) string {
	switch {
	case r == '\b':
		return `\b`
	case r == '\f':
		return `\f`
	case r < ' ':
		return fmt.Sprintf(`\u%04x`, r)
	}
	return string(r)
}

// asciiJSONRune writes a rune as Python's json.dumps does.
func asciiJSONRune(r rune) (text string) {
	if r < ' ' {
		return jsonRune(r)
	}
	for _, unit := range utf16.AppendRune(nil, r) {
		text += fmt.Sprintf(`\u%04x`, unit)
	}
	return text
}

// reprRune writes a rune as Python's repr of a str does.
func reprRune(r rune) string {
	switch {
	case unicode.IsPrint(r):
		return string(r)
	case r <= 0xff:
		return fmt.Sprintf(`\x%02x`, r)
	case r <= 0xffff:
		return fmt.Sprintf(`\u%04x`, r)
	}
	return fmt.Sprintf(`\U%08x`, r)
}

// bytesRune writes a rune as Python's repr of its UTF-8 bytes does.
func bytesRune(r rune) (text string) {
	for _, b := range []byte(string(r)) {
		text += fmt.Sprintf(`\x%02x`, b)
	}
	return text
}
