package worktree

import "testing"

func TestAFileURLHasNoHost(t *testing.T) {
	for path, want := range map[string]string{"/home/ada/my shop": "file:///home/ada/my%20shop", "C:/Users/ada/shop": "file:///C:/Users/ada/shop"} {
		if got := FileURL(path); got != want {
			t.Errorf("%s has the address %s, want %s", path, got, want)
		}
	}
	for address, want := range map[string]string{"file:///my%20shop": "/my shop", "/shop": "/shop", "https://git.invalid/shop": "", "cluster:shop": ""} {
		if got := PathOf(address); got != want {
			t.Errorf("%s has the path %q, want %q", address, got, want)
		}
	}
}
