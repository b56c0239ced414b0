//go:build !portable

package watchdog

import (
	"cmp"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

const (
	// ownHome is the folder in a worker's directory that replaces an image's read-only home directory.
	ownHome = ".home"
	// maxMirrored limits the files and folders in ownHome, which each start of a worker creates.
	maxMirrored = 1000
)

// setUpUser sets the variables with the user's name and a writable home directory. fallback is the name
// of a user that the image does not know.
func setUpUser(fallback string) error {
	name := fallback
	if known, err := user.LookupId(strconv.Itoa(os.Getuid())); err == nil {
		name = known.Username
	}
	name = cmp.Or(os.Getenv("USER"), name)
	home, err := writableHome(os.Getenv("HOME"))
	return errors.Join(err, os.Setenv("HOME", home), os.Setenv("USER", name), os.Setenv("LOGNAME", cmp.Or(os.Getenv("LOGNAME"), name)))
}

// writableHome returns the image's home directory if this user can write to it. Otherwise it returns one in
// the current directory, which shows the image's files.
func writableHome(image string) (string, error) {
	if unix.Access(image, unix.W_OK|unix.X_OK) == nil {
		return image, nil
	}
	dir, err := os.Getwd()
	if err != nil || image == "/" || unix.Access(image, unix.R_OK|unix.X_OK) != nil { // engines give an unknown user /
		return dir, err
	}
	home := filepath.Join(dir, ownHome)
	return home, mirror(image, home)
}

// mirror recreates a tree's folders, with a link for each file. It goes level by level, and links each
// folder whose entries would exceed maxMirrored.
func mirror(from, to string) error {
	budget := maxMirrored
	for queue := []string{"."}; len(queue) > 0; queue = queue[1:] {
		source, target := filepath.Join(from, queue[0]), filepath.Join(to, queue[0])
		entries, err := os.ReadDir(source) // fails for a file
		if isTop := target == to; !isTop && (err != nil || isLink(source) || len(entries) > budget) {
			if err := os.Symlink(source, target); err != nil {
				return err
			}
			continue
		}
		if err := os.Mkdir(target, 0o700); err != nil {
			return err
		}
		budget -= len(entries)
		for _, e := range entries {
			queue = append(queue, filepath.Join(queue[0], e.Name()))
		}
	}
	return nil
}

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}
