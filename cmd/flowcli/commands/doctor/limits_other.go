//go:build !unix

package doctor

func openFiles() (most uint64, known bool) { return 0, false }
