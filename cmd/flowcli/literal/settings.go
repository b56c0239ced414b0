package literal

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/elasticcode/flow/internal/code/pydef"
)

// Setting is one argument of a function's @task decorator, with its value in flag syntax.
type Setting struct {
	Name, Value string
	Unread      bool // the value is not a literal, so it is only known at run time
}

var (
	decorator = regexp.MustCompile(`(?m)^[ \t]*@[ \t]*(?:\w+[ \t]*\.[ \t]*)*task[ \t]*\(`)
	dottedOne = regexp.MustCompile(`^[\pL_][\pL\pN_]*(\.[\pL_][\pL\pN_]*)*$`)
)

// Settings returns the keyword arguments of the @task(…) decorator on the first function in Python source
// code.
func Settings(source string) (all []Setting) {
	at := decorator.FindStringIndex(pydef.Parse(source).Decorators)
	if at == nil {
		return nil
	}
	inside, _ := pydef.CutBracket(source[at[1]-1:])
	for _, text := range pydef.Python.Split(inside, ',') {
		name, value, found := strings.Cut(text, "=")
		if name = strings.TrimSpace(name); !found || !dottedOne.MatchString(name) {
			continue
		}
		word, read := flagWord(strings.TrimSpace(value))
		if word != "" || !read {
			all = append(all, Setting{name, word, !read})
		}
	}
	return all
}

// flagWord converts a literal to flag syntax: an unquoted string, a comma-separated list, or class names.
// None becomes "".
func flagWord(text string) (word string, read bool) {
	if dottedOne.MatchString(text) && text != "None" && text != "True" && text != "False" {
		return text, false
	}
	if list, ok := inBrackets(text); ok {
		var words []string
		for _, one := range pydef.Python.Split(list, ',') {
			if one = strings.TrimSpace(one); one == "" {
				continue
			}
			word, read := flagWord(one)
			if !read && !dottedOne.MatchString(one) {
				return text, false
			}
			words = append(words, word)
		}
		return strings.Join(words, ","), true
	}
	plain, err := Convert(text)
	if err != nil {
		return text, false
	}
	if plain == "null" {
		return "", true
	}
	_ = json.Unmarshal([]byte(plain), &word) // other types stay as they are
	if word == "" && plain != `""` {
		word = plain
	}
	return word, true
}

func inBrackets(text string) (inside string, ok bool) {
	if !strings.HasPrefix(text, "[") && !strings.HasPrefix(text, "(") {
		return "", false
	}
	inside, rest := pydef.CutBracket(text)
	return inside, strings.TrimSpace(rest) == ""
}
