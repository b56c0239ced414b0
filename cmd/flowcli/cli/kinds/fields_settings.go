package kinds

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

var SocketFields, ProcessorFields = settingFields(setting.Socket), settingFields(setting.Processor)

// flagForms has the forms of settings whose flags do not take plain text.
var flagForms = map[messages.SettingOptions_Form]Form{
	messages.SettingOptions_NUMBER:       AsWhole,
	messages.SettingOptions_SIZE:         AsSize,
	messages.SettingOptions_CPUS:         AsCPUs,
	messages.SettingOptions_BOOLEAN:      AsBoolean,
	messages.SettingOptions_SWITCH:       AsSwitch,
	messages.SettingOptions_DURATION:     AsSeconds,
	messages.SettingOptions_INTERVAL:     AsInterval,
	messages.SettingOptions_CHOICE:       AsChoice,
	messages.SettingOptions_LIST:         AsWords,
	messages.SettingOptions_PAIRS:        AsPairs,
	messages.SettingOptions_CRON:         AsCron,
	messages.SettingOptions_ZONE:         AsZone,
	messages.SettingOptions_REPOSITORY:   AsRepository,
	messages.SettingOptions_REQUIREMENTS: AsRequirements,
	messages.SettingOptions_RESOURCES:    AsResources,
	messages.SettingOptions_ENDPOINT:     AsEndpoint,
	messages.SettingOptions_CONCURRENCY:  AsConcurrency,
}

// settingFields returns the flags for a table of settings.
func settingFields(settings []setting.Setting) (fields []Field) {
	for _, s := range settings {
		if s.NoFlag {
			continue
		}
		f := Field{Path: s.Field, Long: dashed(s.Name), Short: s.Short, Usage: s.Help, Topic: s.Topic,
			Form: flagForms[s.Form], Choices: s.Choices, Empty: s.None, Required: s.Required}
		for _, alias := range s.Aliases {
			f.Aliases = append(f.Aliases, dashed(alias))
		}
		if f.Form == AsWhole && s.Wide {
			f.Form = AsCount
		}
		if s.NoEffect {
			f.Topic = command.Unlisted
		}
		switch {
		case s.Fixed:
			f.Only = OnAdd
		case s.UpdateOnly:
			f.Only = OnUpdate
		}
		fields = append(fields, f)
	}
	return fields
}

func dashed(name string) string { return strings.ReplaceAll(name, "_", "-") }

// WithoutAlias returns the fields without one alias.
func WithoutAlias(fields []Field, alias string) []Field {
	fields = slices.Clone(fields)
	for i, f := range fields {
		fields[i].Aliases = slices.DeleteFunc(slices.Clone(f.Aliases), func(a string) bool { return a == alias })
	}
	return fields
}
