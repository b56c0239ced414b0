package literal

import (
	"regexp"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/code/pydef"
)

var (
	typedWhole   = regexp.MustCompile(`^[+-]?[0-9]+(_[0-9]+)*$`)
	leadingZeros = regexp.MustCompile(`^(-?)0+([0-9])`)
	typedNumber  = regexp.MustCompile(`^[+-]?([0-9]+\.?[0-9]*|\.[0-9]+)([eE][+-]?[0-9]+)?$`)
)

// stringTypes are the annotations whose values are strings in JSON. The typed word is passed unchanged.
var stringTypes = map[string]bool{"str": true, "Decimal": true, "date": true, "datetime": true, "time": true, "UUID": true, "Path": true, "PurePath": true, "PathLike": true}

var truths = map[string]string{"true": "true", "yes": "true", "on": "true", "1": "true", "false": "false", "no": "false", "off": "false", "0": "false"}

// Annotated returns the JSON for a word that is passed to a parameter with a type annotation. For example,
// 01234 is a string for str, and 1 is true for bool. A word that does not fit the type is parsed by Data.
func Annotated(annotation, word string) (string, error) {
	plain, err := Data(word)
	if err == nil && strings.HasPrefix(plain, `"`) && plain != Quote(word) {
		return plain, nil // quotes make it a string
	}
	for _, kind := range alternatives(annotation) {
		if text, fits := parseAs(kind, word); fits {
			return text, nil
		}
	}
	return plain, err
}

// parenthesized matches a qualified generic type in parentheses, such as (typing.Union[float, str]).
var parenthesized = regexp.MustCompile(`(?s)^\s*\(\s*(\w+\.[\w.]+\[.*\])\s*\)\s*$`)

// alternatives returns the types that an annotation allows, without module names. None comes first,
// because the word None is rarely meant as a string.
func alternatives(annotation string) (kinds []string) {
	for _, t := range pydef.Python.Union(parenthesized.ReplaceAllString(annotation, "$1")) {
		forward, quoted := t.Forward()
		t.Name = t.Name[strings.LastIndex(t.Name, ".")+1:]
		switch {
		case quoted:
			kinds = append(kinds, alternatives(forward)...)
		case t.Members() != nil: // typing was imported under another name
			kinds = append(kinds, alternatives(strings.Join(t.Members(), "|"))...)
		case t.Name == "Annotated":
			kinds = append(kinds, alternatives(t.Argument(0))...)
		case t.Name == "Literal":
			for _, value := range t.Arguments {
				kinds = append(kinds, "="+strings.TrimSpace(value))
			}
		default:
			kinds = append(kinds, t.Name)
		}
	}
	if at := slices.Index(kinds, "None"); at > 0 {
		return slices.Concat([]string{"None"}, kinds[:at], kinds[at+1:])
	}
	return kinds
}

// parseAs parses a word as the given type.
func parseAs(kind, word string) (text string, fits bool) {
	switch {
	case kind == "None":
		return "null", word == "None" || word == "null"
	case stringTypes[kind]:
		return Quote(word), true
	case kind == "bool":
		text, fits = truths[strings.ToLower(word)]
		return text, fits
	case kind == "int" && typedWhole.MatchString(word):
		return leadingZeros.ReplaceAllString(strings.ReplaceAll(strings.TrimPrefix(word, "+"), "_", ""), "$1$2"), true
	case kind == "float" && typedWhole.MatchString(word):
		whole, _ := parseAs("int", word)
		return whole + ".0", true
	case kind == "float" && typedNumber.MatchString(word):
		text, err := Convert(strings.TrimPrefix(word, "+"))
		return text, err == nil
	case strings.HasPrefix(kind, "="):
		text, err := Data(kind[1:])
		return text, err == nil && (text == Quote(word) || text == word)
	}
	return "", false
}
