package kinds

// retentionFields returns the fields that limit how long completed calls are kept. A value of 0
// uses the setting of the parent kind, or the default if there is no parent.
func retentionFields(spec, parent string) []Field {
	otherwise := func(value string) string {
		if parent == "" {
			return "the default, " + value
		}
		return "the " + parent + "'s setting"
	}
	return []Field{
		{Path: spec + ".keep_age", Long: "keep-age", Form: AsSeconds, Usage: "how long to retain successful and cancelled calls, in seconds or with a unit; 0 uses " + otherwise("7 days")},
		{Path: spec + ".keep_calls", Long: "keep-calls", Form: AsCount, Usage: "how many successful and cancelled calls to retain per socket; the two states are counted separately; 0 uses " + otherwise("1,000,000")},
		{Path: spec + ".dead_age", Long: "dead-age", Form: AsSeconds, Usage: "how long to retain failed and expired calls, in seconds or with a unit; 0 uses " + otherwise("30 days")},
		{Path: spec + ".dead_calls", Long: "dead-calls", Form: AsCount, Usage: "how many failed and expired calls to retain per socket; the two states are counted separately; 0 uses " + otherwise("100,000")},
	}
}

var networkKeepBytesField = Field{Path: "network.keep_bytes", Long: "keep-bytes", Form: AsSize,
	Usage: "storage limit for the data of each socket's finished calls and of each partition's finished workflows, such as 200GiB; 0 means no limit (default 0)"}
