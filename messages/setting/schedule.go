package setting

import (
	"regexp"
	"strings"
	"time"
)

// Zone corrects the letter case of a time zone's name. It leaves an unknown zone as it is, because
// the network validates zones that this machine does not know.
func Zone(text string) string {
	text = strings.TrimSpace(text)
	for _, name := range []string{text, strings.ToUpper(text), zoneName(text)} {
		if _, err := time.LoadLocation(name); err == nil && !strings.EqualFold(name, "local") {
			return name
		}
	}
	return text
}

var (
	zoneWord  = regexp.MustCompile(`\pL+`)
	smallWord = regexp.MustCompile(`^(of|es|au)$`) // Isle_of_Man, Dar_es_Salaam, Port-au-Prince
)

// zoneName capitalizes a zone name, so that america/new_york becomes America/New_York.
func zoneName(s string) string {
	return zoneWord.ReplaceAllStringFunc(strings.ToLower(s), func(word string) string {
		if smallWord.MatchString(word) {
			return word
		}
		return strings.ToUpper(word[:1]) + word[1:]
	})
}

var cronName = regexp.MustCompile(`(?i)\b(?:(mon|tue|wed|thu|fri|sat|sun)(?:day|s|sday|nesday|r|rs|rsday|urday)?|(jan|feb|mar|apr|jun|jul|aug|sep|oct|nov|dec)(?:uary|ruary|ch|il|e|y|ust|t|tember|ober|ember)?)\b`)

// Cron abbreviates the names of days and months in a cron expression.
func Cron(text string) string {
	text = strings.TrimSpace(text)
	if strings.HasPrefix(text, "@") {
		return strings.ToLower(text)
	}
	return cronName.ReplaceAllStringFunc(text, func(name string) string { return name[:3] })
}
