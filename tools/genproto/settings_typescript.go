package main

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// typeScriptForms has the type of each form. Other forms are strings.
var typeScriptForms = map[string]string{
	"NUMBER": "number", "BOOLEAN": "boolean", "SWITCH": "boolean", "LIST": "readonly (ErrorType | string)[]",
	"DURATION": "Time", "INTERVAL": "Time", "RATE": "Rate", "CRON": "Cron",
}

// typeScriptTypes returns the settings of each kind of declaration. It omits aliases, which only older code needs.
func (t settingTables) typeScriptTypes() []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "// %s\nimport type { Cron, ErrorType, Limit, Rate, Time } from \"./forms.js\";\n", generatedFromModel)
	for _, decorator := range decorators {
		fmt.Fprintf(&b, "\nexport interface %sSettings {\n", goName(strings.ToLower(decorator)))
		for _, s := range byTopic(t.socket) {
			if slices.Contains(s.Decorators, decorator) {
				help := strings.ReplaceAll(strings.Join(strings.Fields(s.Help), " "), "*/", `*\/`)
				fmt.Fprintf(&b, "  /** %s */\n  %s?: %s | undefined;\n", help, s.camelName(), s.typeScriptType())
			}
		}
		b.WriteString("}\n")
	}
	return b.Bytes()
}

// camelName returns the setting's name in camel case.
func (s setting) camelName() string { return s.Name[:1] + goName(s.Name)[1:] }

func (s setting) typeScriptType() string {
	if s.Name == "shared_limit" {
		return "Limit | string"
	}
	choices := make([]string, len(s.Choices))
	for i, choice := range s.Choices {
		choices[i] = strconv.Quote(choice)
	}
	return cmp.Or(strings.Join(choices, " | "), typeScriptForms[s.Form], "string")
}
