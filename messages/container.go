package messages

import "fmt"

// Container describes the container in which an environment's workers run.
type Container struct {
	Engine string // absolute path of podman, docker or a compatible program
	Image  string // by its digest
	User   string // UID:GID in the container that has the node's permissions outside; empty for the image's USER
	Apart  bool   // User is dedicated to functions or builds and cannot gain privileges

	Memory    int64 // limit in bytes; 0 means none
	Processes int   // limit including threads; 0 means none

	GPUs string // comma-separated IDs of the NVIDIA devices that the container gets
}

// For returns the same container for an isolated user with the given ID.
func (c Container) For(user int) *Container {
	c.User, c.Apart = fmt.Sprintf("%d:%d", user, user), true
	return &c
}
