package messages

// MostStraight is the size in bytes up to which a node does not count a request against its
// memory budget. A value of 1 MiB fits, with the rest of its request.
const MostStraight = 1<<20 + 64<<10

// AnswerBegin and AnswerSize are parts of an HTTP/1.1 response header.
//
// Deprecated: Nodes write their responses with net/http. Do not rely on this form.
const (
	AnswerBegin = "HTTP/1.1 200 OK\r\nContent-Type: application/proto\r\nDate: "
	AnswerSize  = "\r\nContent-Length: "
)
