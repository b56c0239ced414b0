package main

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

var socketFields, processorFields = settingFields(setting.Socket), settingFields(setting.Processor)

// flagForms has the forms of settings whose flags do not take plain text.
var flagForms = map[messages.SettingOptions_Form]form{
	messages.SettingOptions_NUMBER:       asWhole,
	messages.SettingOptions_SIZE:         asSize,
	messages.SettingOptions_CPUS:         asCPUs,
	messages.SettingOptions_BOOLEAN:      asBoolean,
	messages.SettingOptions_SWITCH:       asSwitch,
	messages.SettingOptions_DURATION:     asSeconds,
	messages.SettingOptions_INTERVAL:     asInterval,
	messages.SettingOptions_CHOICE:       asChoice,
	messages.SettingOptions_LIST:         asWords,
	messages.SettingOptions_PAIRS:        asPairs,
	messages.SettingOptions_CRON:         asCron,
	messages.SettingOptions_ZONE:         asZone,
	messages.SettingOptions_REPOSITORY:   asRepository,
	messages.SettingOptions_REQUIREMENTS: asRequirements,
	messages.SettingOptions_RESOURCES:    asResources,
	messages.SettingOptions_ENDPOINT:     asEndpoint,
	messages.SettingOptions_CONCURRENCY:  asConcurrency,
}

// settingFields returns the flags for a table of settings.
func settingFields(settings []setting.Setting) (fields []field) {
	for _, s := range settings {
		if s.NoFlag {
			continue
		}
		f := field{path: s.Field, long: dashed(s.Name), short: s.Short, usage: s.Help, topic: s.Topic,
			form: flagForms[s.Form], choices: s.Choices, empty: s.None, required: s.Required}
		for _, alias := range s.Aliases {
			f.aliases = append(f.aliases, dashed(alias))
		}
		if f.form == asWhole && s.Wide {
			f.form = asCount
		}
		if s.NoEffect {
			f.topic = unlisted
		}
		switch {
		case s.Fixed:
			f.only = onAdd
		case s.UpdateOnly:
			f.only = onUpdate
		}
		fields = append(fields, f)
	}
	return fields
}

func dashed(name string) string { return strings.ReplaceAll(name, "_", "-") }

// withoutAlias returns the fields without one alias.
func withoutAlias(fields []field, alias string) []field {
	fields = slices.Clone(fields)
	for i, f := range fields {
		fields[i].aliases = slices.DeleteFunc(slices.Clone(f.aliases), func(a string) bool { return a == alias })
	}
	return fields
}
