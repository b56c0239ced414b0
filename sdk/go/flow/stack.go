package flow

// callStack is enough to give a new goroutine the 8 KiB of stack that a call needs anyway.
const callStack = 5 << 10

// growStack grows the stack while that is cheap, because it has few frames to move. The argument must be 0.
//
//go:noinline
func growStack(i uint) byte {
	if i == 0 {
		return 0
	}
	var frame [callStack]byte
	return frame[i%callStack]
}
