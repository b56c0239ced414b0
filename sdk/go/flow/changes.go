package flow

// The limits of one turn or method.
const (
	maxRequests = 256
	maxAwaits   = 256
	maxWaits    = 32
	maxItems    = 4096 // also of a method's map writes and notifications

	maxMethodRequests = 4096 // replaces maxRequests for a method that is not durable
)

// changes is the changes frame of the worker protocol.
type changes struct {
	State         raw                `json:"state,omitempty"`
	DeleteState   bool               `json:"delete_state,omitempty"`
	Reminders     []reminder         `json:"reminders,omitempty"`
	Maps          map[string][][]raw `json:"maps,omitempty"`
	Notifications []raw              `json:"notifications,omitempty"`
	Requests      []*request         `json:"requests,omitempty"`
	LoadTime      int64              `json:"load_time,omitempty"`
	*turnChanges
}

type turnChanges struct {
	Runtime       string    `json:"runtime"`
	Version       int       `json:"version"`
	Items         []raw     `json:"items,omitempty"`
	Accepted      []int     `json:"accepted,omitempty"`
	Discarded     []misfit  `json:"discarded,omitempty"`
	Replies       []reply   `json:"replies,omitempty"`
	Deadline      int64     `json:"deadline,omitempty"`
	Awaits        []awaited `json:"awaits,omitempty"`
	Waits         []int     `json:"waits,omitempty"`
	More          bool      `json:"more,omitempty"`
	Line          string    `json:"line,omitempty"`
	ContinueAsNew []raw     `json:"continue_as_new,omitempty"`
	Unread        []int     `json:"unread,omitempty"`
	Orphans       []int     `json:"orphans,omitempty"`
	Escaped       int       `json:"escaped,omitempty"`
	Patches       []string  `json:"patches,omitempty"`
	OldBranches   []string  `json:"old_branches,omitempty"`
	NewBranches   []string  `json:"new_branches,omitempty"`
}

type reminder struct {
	Method string `json:"method"`
	After  int64  `json:"after,omitempty"`
	Every  int64  `json:"every,omitempty"`
	Cancel bool   `json:"cancel,omitempty"`

	RunTags []string `json:"run_tags,omitempty"` // the differences from the method's
}

type reply struct {
	Ask   string   `json:"ask"`
	Value raw      `json:"value,omitempty"`
	Error *failure `json:"error,omitempty"`
}

type awaited struct {
	Event    string `json:"event"`
	Since    int64  `json:"since"`
	Until    int64  `json:"until,omitempty"`
	Line     string `json:"line"`
	Question raw    `json:"question,omitempty"`
	Replies  bool   `json:"replies,omitempty"`
	Schema   string `json:"schema,omitempty"`

	QuestionHash string `json:"question_hash,omitempty"`
	Match        string `json:"match,omitempty"`
	Lookback     int64  `json:"lookback,omitempty"`
}

// A misfit is an answer that did not decode.
type misfit struct {
	Input  int    `json:"input"`
	Reason string `json:"reason"`
}

type request struct {
	Kind    string   `json:"kind"`
	Number  int      `json:"number"`
	Target  string   `json:"target,omitempty"`
	Event   string   `json:"event,omitempty"`
	Match   string   `json:"match,omitempty"`
	Args    []raw    `json:"args,omitempty"`
	Of      int      `json:"of,omitempty"`
	Line    string   `json:"line,omitempty"`
	Awaited bool     `json:"awaited,omitempty"`
	RunTags []string `json:"run_tags,omitempty"` // the differences from the parent's
	identity
	callOptions
	messageOptions

	of    *request // the child that it cancels or answers
	input raw      // of a step
}

// An identity matches a request with its record in a journal.
type identity struct {
	Digest  string `json:"digest,omitempty"`
	Ordinal int    `json:"ordinal,omitempty"`
}

func (r *request) setNumber(n int) {
	if r.Number = n; r.of != nil {
		r.Of = r.of.Number
	}
}

func sizeOf(values []raw) (size int) {
	for _, v := range values {
		size += len(v)
	}
	return size
}
