//go:build !unix

package raftstore

func maxCopyLogBytes() int64 { return maxKeptBytes }
