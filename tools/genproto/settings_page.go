package main

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

var settingsTop = strings.ReplaceAll(`# Settings

<!-- Generated from messages/model.proto by ´make generate´. Do not edit. -->

This page lists the settings of [sockets](#socket-settings) and [processors](#processor-settings).
[Concepts](../concepts.md) defines both. The guides have the rules for
[stalls](../guides/retries.md#stall-instead-of-failing),
[deadlines](../guides/timeouts.md#set-a-deadline), [´busy´](../guides/duplicates.md) and
[´batch´](../guides/batches.md).

A setting has the same name wherever you write it:

| Where | Example |
|---|---|
| Python decorator | ´@task(rate_limit="10/s")´ |
| TypeScript declaration, in camel case | ´task({ name, rateLimit: "10/s", run })´ |
| Flag | ´flowcli update socket NAME --rate-limit 10/s´ |
| [Compose file](../guides/compose.md) | ´rate_limit: 10/s´ |

- A setting's aliases work wherever its name does. Two spellings with different values are an error.
- In ´flowcli add socket´, [´--concurrency´](workers.md#other-options-named-concurrency) is not an
  alias of ´--key-concurrency´.
- A duration is written as ´500ms´, ´90s´, ´1h30m´ or ´7d´. In code and flags, a number without a
  unit means seconds. Compose files require the unit.
- ´@webhook´ accepts the settings of ´@task´. A setting on an actor's method overrides the same
  setting on its class.
- The [API](methods.md) and JSON output use the name of the API field, and their own units.
- If code can declare a setting, its entry says whether Python's
  [´testing.local´](../guides/testing.md#test-without-a-node) simulates it always, never, or only in
  [crash tests](../guides/crash-tests.md).
`, "´", "`")

// formNames describes the values of each form. Other forms are text.
var formNames = map[string]string{
	"NUMBER": "a whole number", "SIZE": "a size, such as `64KiB`", "CPUS": "a number of CPUs", "BOOLEAN": "`true` or `false`", "SWITCH": "`true` or `false`",
	"DURATION": "a duration", "INTERVAL": "a duration in whole seconds", "RATE": "`N/s`, `N/m` or `N/h`", "LIST": "a list", "PRIVILEGES": "a list",
	"PAIRS": "a list of `KEY=VALUE`", "JSON": "JSON", "CRON": "a cron expression", "ZONE": "a time zone", "RESOURCES": "a list of `NAME=AMOUNT`",
	"CONCURRENCY": "a number, `auto` or `auto:MAX`", "OVERRIDES": "a mapping", "MIXINS": "a mapping",
}

// page returns the reference of the settings.
func (t settingTables) page() []byte {
	b := bytes.NewBufferString(settingsTop)
	writeEntries(b, "Socket", t.socket)
	writeEntries(b, "Processor", t.processor)
	return b.Bytes()
}

func writeEntries(b *bytes.Buffer, kind string, settings []setting) {
	fmt.Fprintf(b, "\n## %s settings\n", kind)
	topic := ""
	for _, s := range byTopic(settings) {
		if s.Topic != topic {
			topic = s.Topic
			fmt.Fprintf(b, "\n### %s: %s\n", kind, topic)
		}
		fmt.Fprintf(b, "\n#### `%s`\n\n%s\n", s.Name, wrap(sentence(s.Help)))
		for _, fact := range s.facts() {
			fmt.Fprintf(b, "- %s\n", fact)
		}
	}
}

// facts returns the items of a setting's entry.
func (s setting) facts() []string {
	facts := []string{"Value: " + cmp.Or(quoted(s.Choices), formNames[s.Form], "text")}
	if s.fixed {
		facts[0] += ". It cannot be changed later."
	}
	if len(s.Aliases) > 0 {
		facts = append(facts, "Aliases: "+quoted(s.Aliases))
	}
	if len(s.Decorators) > 0 {
		when := string(modelledLocally[s.Name])
		if s.Name == "max_wait" { // it has another meaning for batches
			when = "only with `batch`"
		}
		facts = append(facts, "Simulated by `testing.local`: "+when)
	}
	var places []string
	for _, decorator := range s.Decorators {
		places = append(places, "`@"+strings.ToLower(decorator)+"`")
	}
	if !s.NoFlag {
		places = append(places, "`--"+strings.ReplaceAll(s.Name, "_", "-")+"`")
	}
	if s.Short != "" {
		places = append(places, "`-"+s.Short+"`")
	}
	if !s.NoKey {
		places = append(places, "compose files")
	}
	return append(facts, "Set with: "+strings.Join(places, ", "), "API field: `"+s.field.JSONName()+"`")
}

func quoted(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return "`" + strings.Join(words, "`, `") + "`"
}

// verbatim matches the flags in a help text, and the characters that Markdown would interpret.
var verbatim = regexp.MustCompile(`'[^' ][^']*\*[^']*'|\B--[a-z-]+|\B[*#]\B|@[a-z]+`)

// sentence converts the help of a flag to Markdown. A field's comment already is Markdown.
func sentence(help string) string {
	help = strings.ReplaceAll(help, ", in seconds or with a unit", "") // the top of the page says so
	if strings.HasSuffix(help, ".") {
		return help
	}
	help = verbatim.ReplaceAllStringFunc(help, func(text string) string { return "`" + strings.Trim(text, "'") + "`" })
	return strings.ToUpper(help[:1]) + help[1:] + "."
}

// wrap breaks a paragraph into lines of at most 100 columns.
func wrap(text string) string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(word) < 100 {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
