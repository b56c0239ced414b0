package main

// retentionFields returns the fields that limit how long completed calls are kept. A value of 0
// uses the setting of the parent kind, or the default if there is no parent.
func retentionFields(spec, parent string) []field {
	otherwise := func(value string) string {
		if parent == "" {
			return "the default, " + value
		}
		return "the " + parent + "'s setting"
	}
	return []field{
		{path: spec + ".keep_age", long: "keep-age", form: asSeconds, usage: "how long to retain successful and cancelled calls, in seconds or with a unit; 0 uses " + otherwise("7 days")},
		{path: spec + ".keep_calls", long: "keep-calls", form: asCount, usage: "how many successful and cancelled calls to retain per socket; the two states are counted separately; 0 uses " + otherwise("1,000,000")},
		{path: spec + ".dead_age", long: "dead-age", form: asSeconds, usage: "how long to retain failed and expired calls, in seconds or with a unit; 0 uses " + otherwise("30 days")},
		{path: spec + ".dead_calls", long: "dead-calls", form: asCount, usage: "how many failed and expired calls to retain per socket; the two states are counted separately; 0 uses " + otherwise("100,000")},
	}
}

var networkKeepBytesField = field{path: "network.keep_bytes", long: "keep-bytes", form: asSize,
	usage: "storage limit for the data of each socket's finished calls and of each partition's finished workflows, such as 200GiB; 0 means no limit (default 0)"}
