package compose

import (
	"slices"
	"strings"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/setting"
)

// keyForms has the forms of settings whose keys do not take plain text.
var keyForms = map[messages.SettingOptions_Form]form{
	messages.SettingOptions_NUMBER:      asNumber,
	messages.SettingOptions_SIZE:        asSize,
	messages.SettingOptions_CPUS:        asCPUs,
	messages.SettingOptions_BOOLEAN:     asBoolean,
	messages.SettingOptions_SWITCH:      asBoolean,
	messages.SettingOptions_DURATION:    asMillis,
	messages.SettingOptions_INTERVAL:    asSeconds,
	messages.SettingOptions_LIST:        asList,
	messages.SettingOptions_PRIVILEGES:  asList,
	messages.SettingOptions_PAIRS:       asPairs,
	messages.SettingOptions_JSON:        asJSON,
	messages.SettingOptions_RESOURCES:   asResources,
	messages.SettingOptions_CONCURRENCY: asConcurrency,
	messages.SettingOptions_OVERRIDES:   asOverrides,
	messages.SettingOptions_MIXINS:      asMixins,
}

// wordsOf returns the keys for a table of settings.
func wordsOf(settings []setting.Setting) (words []word) {
	for _, s := range settings {
		if s.NoKey {
			continue
		}
		w := word{name: s.Name, aliases: s.Aliases, field: s.Field, form: keyForms[s.Form], defaultValue: s.Default, none: s.None,
			stays: s.Kept, code: s.SelectsCode, fixed: s.Fixed,
			secret: s.Form == messages.SettingOptions_REPOSITORY, grants: s.Form == messages.SettingOptions_PRIVILEGES}
		if slices.ContainsFunc(s.Choices, func(choice string) bool { return choice == strings.ToUpper(choice) }) {
			w.form, w.none = asCapitals, strings.ToUpper(s.None)
		}
		words = append(words, w)
	}
	return words
}
