package endpoints

import (
	"net/http"

	"github.com/elasticcode/flow/messages"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// runRead responds with the result of a read-only method, without storing a call.
func (s *Service) runRead(w http.ResponseWriter, r *http.Request, m *messages.RunRequest) {
	if prefersAsync(r) || wantsEvents(r) {
		refuse(w, http.StatusBadRequest, "invalid_argument", "a read cannot respond asynchronously or with events, because it is not stored; remove Prefer: read")
		return
	}
	if call := s.askCall(w, r, messagesconnect.ActorsReadProcedure, m); call != nil {
		w.Header().Set("Preference-Applied", "read")
		s.writeOutcome(w, r, call)
	}
}
