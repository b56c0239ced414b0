package expr

import (
	"strings"
	"time"
	_ "time/tzdata" // for machines without zone files

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/ncruces/go-strftime"
)

// dateFunction declares a function that takes a value, a strftime format and an optional time zone.
func dateFunction(name string, from, to *cel.Type, apply func(value ref.Val, format string, zone *time.Location) ref.Val) cel.EnvOption {
	binding := cel.FunctionBinding(func(args ...ref.Val) ref.Val {
		zone := time.UTC
		if len(args) > 2 {
			var err error
			if zone, err = time.LoadLocation(string(args[2].(types.String))); err != nil || zone == time.Local {
				return types.NewErr("%s: unknown time zone %.40q; use a name such as Europe/Berlin", name, args[2])
			}
		}
		format := string(args[1].(types.String))
		if !strings.Contains(format, "%") {
			return types.NewErr("%s: the format must have fields, as in %q", name, "%d.%m.%Y %H:%M")
		}
		return apply(args[0], format, zone)
	})
	return cel.Function(name, cel.Overload(name+"_utc", []*cel.Type{from, cel.StringType}, to, binding),
		cel.Overload(name+"_zone", []*cel.Type{from, cel.StringType, cel.StringType}, to, binding))
}

func parseDate(value ref.Val, format string, zone *time.Location) ref.Val {
	// Go reads an unknown abbreviation as UTC.
	if strings.Contains(format, "%Z") {
		return types.NewErr("date.parse: %%Z is ambiguous; use %%z, or pass a time zone")
	}
	layout, err := strftime.Layout(format)
	if err != nil {
		return types.NewErr("date.parse: %v", err)
	}
	text := strings.TrimSpace(string(value.(types.String)))
	unpadded, _ := strftime.Layout(strings.NewReplacer("%d", "%-d", "%m", "%-m", "%I", "%-I").Replace(format)) // an empty layout matches no date
	for _, layout := range []string{layout, unpadded} {
		if t, err := time.ParseInLocation(layout, text, zone); err == nil && layout != "" {
			return types.Timestamp{Time: t.UTC()}
		}
	}
	return types.NewErr("date.parse: %.80q is not a date in the format %.80q", text, format)
}

func formatDate(value ref.Val, format string, zone *time.Location) ref.Val {
	return types.String(strftime.Format(format, value.(types.Timestamp).In(zone)))
}
