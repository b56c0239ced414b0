package spawn

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/elasticcode/flow/cmd/flowcli/command"
	"github.com/elasticcode/flow/messages"
)

// celeryOptions turns -Q and --beat into the options of a Celery app. An option whose flag is absent
// keeps its value from the existing processor, which may be nil.
func (s *spawning) celeryOptions(flags *pflag.FlagSet, existing *messages.Processor) error {
	p := s.processor.GetProcessor()
	if p.App != messages.AppCelery {
		if flags.Changed("queues") {
			return errQueuesNeedCelery()
		}
		return nil
	}
	p.AppOptions = slices.Clone(existing.GetAppOptions())
	set := func(name, value string) {
		p.AppOptions = slices.DeleteFunc(p.AppOptions, func(option string) bool { return strings.HasPrefix(option, name+"=") })
		if value != "" && value != "false" {
			p.AppOptions = append(p.AppOptions, name+"="+value)
		}
		slices.Sort(p.AppOptions)
	}
	if flags.Changed("queues") {
		set("queues", command.FlagText(flags, "queues"))
	}
	if flags.Changed("beat") {
		// The processor's own field would enable a schedule on every socket.
		set("beat", strconv.FormatBool(p.Beat))
		p.Beat = false
	}
	return nil
}

func errQueuesNeedCelery() error {
	return messages.Errorf(messages.Invalid, "spawn", "", "--queues requires --celery").WithHint("to name the queue of a processor that does not run Celery, use --queue")
}
