package standin

import (
	"slices"
	"time"

	"github.com/elasticcode/flow/messages"
)

// The actor class of Lobby, and its methods.
const (
	Room         = "Room"
	Write        = Room + ".write"
	SharedView   = Room + ".view"
	PrivateView  = Room + ".hand" // asks for its caller
	OnConnect    = Room + ".entered"
	OnDisconnect = Room + ".left"
)

// RoomView is the result of SharedView and PrivateView.
type RoomView struct {
	Counter
	Commit  int      `json:"commit"`
	Here    []string `json:"here,omitempty"`    // the sorted subjects that have visits
	Subject string   `json:"subject,omitempty"` // the caller of PrivateView
}

// Lobby returns the app whose actors have views and hooks.
func Lobby() App {
	const method, readOnly = messages.FunctionKind_FUNCTION_METHOD, messages.FunctionKind_FUNCTION_READONLY_METHOD
	const viewTime = 150 * time.Millisecond // so that an actor often changes while its view runs
	id, hook := []string{messages.ActorIDArgument}, []string{messages.ActorIDArgument, "subject"}
	functions := []Function{
		{Name: Write, Kind: method, Takes: id, Fails: 0.1},
		{Name: SharedView, Kind: readOnly, Takes: id, Time: viewTime},
		{Name: PrivateView, Kind: readOnly, Takes: id},
		{Name: OnConnect, Kind: method, Takes: hook, Fails: 0.1, Settings: []string{"on=" + messages.OnConnect}},
		{Name: OnDisconnect, Kind: method, Takes: hook, Fails: 0.1, Settings: []string{"on=" + messages.OnDisconnect}},
	}
	return App{Name: "lobby", Slots: 6, Functions: func(int) []Function { return functions }, run: runLobby}
}

func runLobby(_ *Runner, s *messages.Start) ([]byte, *messages.Changes) {
	if s.Kind != messages.FunctionKind_FUNCTION_READONLY_METHOD {
		changes := counted(s)
		return changes.State, changes
	}
	view := RoomView{Counter: decode[Counter](s.State), Commit: CommitNumber(s.Commit)}
	for _, v := range s.Visits {
		view.Here = append(view.Here, v.Subject)
	}
	slices.Sort(view.Here)
	if view.Here = slices.Compact(view.Here); s.Function == PrivateView {
		view.Subject = s.Subject
	}
	return encode(view), nil
}
