package build

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/elasticcode/flow/messages"
)

const (
	opFindImage = "find image"

	// unnamedRepository has the tags of images that are pinned by their ID.
	unnamedRepository = "localhost/flow-pinned"
	// registryTimeout limits the search for a digest that the registry has.
	registryTimeout = 20 * time.Second
	// maxPublished limits the results of that search that a node remembers.
	maxPublished = 1000
)

// Image is an image of this node's engine.
type Image struct {
	// Reference is NAME@sha256:DIGEST, or sha256:ID for an image that is in no registry.
	Reference string
	// Engine has the image. It is nil unless the value is from FindImage.
	Engine *Engine

	id      string
	tags    []string
	digests []string // the candidates for Reference, as NAME@sha256:DIGEST
	hasUser bool     // its USER is not root
}

// pins is the state that a node's calls of FindImage share.
type pins struct {
	mu        sync.Mutex        // held while a tag is read, because findPublished can move it briefly
	published map[string]string // the reference that a registry has, by image ID and repository
}

// FindImage returns an image of the node's engine. Its reference always means the same image,
// while a tag can change over time and differ between nodes. An image that the node has is not pulled again.
func (h *Host) FindImage(ctx context.Context, name string) (Image, error) {
	e, err := FindEngine(ctx)
	if err != nil {
		return Image{}, err
	}
	image, pulled, err := e.obtain(ctx, name)
	if err == nil && e.name == podman && !strings.Contains(name, "@") && len(image.digests) > 0 {
		image, err = h.pins.withPublishedDigest(ctx, e, name, pulled)
	}
	if err != nil {
		return Image{}, err
	}
	if err := e.retain(ctx, image); err != nil {
		h.Logger.Warn("cannot tag a pinned image, so the engine may remove it when its own tag moves", "image", image.Reference, "error", err)
	}
	image.Engine = &e
	return image, nil
}

// obtain returns an image, and pulls it if this node lacks it.
func (e Engine) obtain(ctx context.Context, name string) (image Image, pulled bool, err error) {
	if image, err = e.inspect(ctx, name); err == nil {
		return image, false, nil
	}
	if err := e.Outage(ctx); err != nil {
		return Image{}, false, err
	}
	failure := e.pull(ctx, Timeout, name)
	// The first query may have failed during a brief outage, so repeat it even if the pull has failed.
	if image, err = e.inspect(ctx, name); err == nil {
		return image, failure == nil, nil
	}
	if err := e.Outage(ctx); err != nil {
		return Image{}, false, err
	}
	if failure == nil {
		return Image{}, false, messages.Errorf(messages.Unavailable, opFindImage, name, "%v", err)
	}
	return Image{}, false, messages.Errorf(messages.NotFound, opFindImage, name, "the image is not on this node, and %v", failure).
		WithHint("push the image to a registry, or load it on each node and pass its ID as --container-image sha256:ID")
}

// retain gives an image a tag that never moves. Docker's containerd store can drop an image that loses its last
// tag, and resolves NAME@sha256:DIGEST only while a tag of NAME has that digest.
func (e Engine) retain(ctx context.Context, image Image) error {
	repository, digest, named := strings.Cut(image.Reference, "@")
	if !named {
		repository, digest = unnamedRepository, image.Reference
	}
	tag := fmt.Sprintf("%s:flow-%.16s", repository, strings.TrimPrefix(digest, "sha256:"))
	if slices.Contains(image.tags, tag) {
		return nil
	}
	_, err := e.run(ctx, engineTimeout, "tag", image.id, tag)
	return err
}

// withPublishedDigest returns an image of podman with a reference that other nodes can pull, if there is one.
func (p *pins) withPublishedDigest(ctx context.Context, e Engine, name string, pulled bool) (Image, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	image, _, err := e.obtain(ctx, name)
	if err != nil {
		return Image{}, err
	}
	key := image.id + " " + repositoryOf(name)
	reference, known := p.published[key]
	if !known && pulled {
		reference = image.Reference
	} else if !known {
		if reference, err = e.findPublished(ctx, name, image); reference == "" {
			return image, err
		}
	}
	if p.published == nil || len(p.published) >= maxPublished {
		p.published = map[string]string{}
	}
	p.published[key], image.Reference = reference, reference
	return image, nil
}

// unknownManifest matches the response of a registry that lacks a digest.
var unknownManifest = regexp.MustCompile(`(?i)manifest unknown|not found`)

// findPublished returns the reference by which a registry has a local image, or "" if it has none or cannot be reached.
//
// An image that podman has built has the digest of its uncompressed layers, and podman 4.3 does not record
// the digest that it pushes. Only a pull of the tag adds that.
func (e Engine) findPublished(ctx context.Context, name string, image Image) (string, error) {
	limited, cancel := context.WithTimeout(ctx, registryTimeout)
	defer cancel()
	for _, reference := range image.digests {
		err := e.pull(limited, registryTimeout, reference)
		if err == nil {
			return reference, nil
		}
		if refusal, ok := errors.AsType[engineError](err); !ok || !unknownManifest.MatchString(refusal.printed) {
			return "", nil
		}
	}
	tagged := repositoryOf(image.Reference) + cmp.Or(strings.TrimPrefix(name, repositoryOf(name)), ":latest")
	if !slices.Contains(image.tags, tagged) { // the name is an abbreviated ID
		return "", nil
	}
	// If the registry has another image under this tag, the pull moves the local tag to it.
	_ = e.pull(limited, registryTimeout, tagged) // the inspection shows whether it has worked
	ctx = context.WithoutCancel(ctx)
	after, err := e.inspect(ctx, tagged)
	if err != nil || after.id != image.id {
		if _, err := e.run(ctx, engineTimeout, "tag", image.id, tagged); err != nil {
			return "", messages.Errorf(messages.Unavailable, opFindImage, name, "cannot restore the tag after comparing the image with the registry's: %v", err).
				WithHint("run: podman tag %s %s", image.id, tagged)
		}
		return "", nil
	}
	if at := slices.IndexFunc(after.digests, func(d string) bool { return !slices.Contains(image.digests, d) }); at >= 0 {
		return after.digests[at], nil
	}
	return "", nil
}

// isLocalImage reports whether a name is in no registry. Images that podman built are named localhost/NAME.
func isLocalImage(name string) bool {
	return strings.HasPrefix(name, "localhost/") || strings.HasPrefix(name, "sha256:")
}

// HasTag reports whether an image's name includes a tag or a digest.
func HasTag(name string) bool { return repositoryOf(name) != name }

// repositoryOf returns an image's name without its tag and digest.
func repositoryOf(name string) string {
	name, _, _ = strings.Cut(name, "@")
	if at := strings.LastIndex(name, ":"); at > strings.LastIndex(name, "/") {
		return name[:at]
	}
	return name
}

// pull downloads an image.
func (e Engine) pull(ctx context.Context, limit time.Duration, name string) error {
	if isLocalImage(name) {
		return errors.New("an image whose name starts with localhost/ or sha256: cannot be pulled from a registry")
	}
	if _, err := e.run(ctx, limit, "pull", "--quiet", name); err != nil {
		return fmt.Errorf("pulling the image failed: %w", err)
	}
	return nil
}

// rootUser matches the values of USER that select root.
var rootUser = regexp.MustCompile(`^(|root|0)(:.*)?$`)

// inspect returns a local image.
func (e Engine) inspect(ctx context.Context, name string) (Image, error) {
	out, err := e.run(ctx, engineTimeout, "image", "inspect", name)
	if err != nil {
		return Image{}, err
	}
	var found []struct {
		ID                    string `json:"Id"`
		RepoTags, RepoDigests []string
		Config                struct{ User string }
	}
	if err := json.Unmarshal(out, &found); err != nil || len(found) == 0 {
		return Image{}, fmt.Errorf("cannot parse the output of %s for image %s: %v", e.Path, name, err)
	}
	id := "sha256:" + strings.TrimPrefix(found[0].ID, "sha256:")
	image := Image{Reference: id, id: id, tags: found[0].RepoTags, digests: digestsOf(name, found[0].RepoDigests), hasUser: !rootUser.MatchString(found[0].Config.User)}
	if len(image.digests) > 0 {
		image.Reference = image.digests[0]
	}
	return image, nil
}

// digestsOf selects those of an image's digests that belong to a name, since an image can have several names.
// Saving and loading an image keeps its ID but not its digests, so those help only if other nodes can pull it.
func digestsOf(name string, all []string) []string {
	if isLocalImage(name) {
		return nil
	}
	repository := repositoryOf(name)
	_, digest, _ := strings.Cut(name, "@")
	digests := slices.DeleteFunc(all, func(d string) bool { return isLocalImage(d) || !strings.HasSuffix(d, digest) })
	for _, belongs := range []func(other string) bool{
		func(other string) bool { return other == repository },
		func(other string) bool { return strings.HasSuffix(other, "/"+repository) }, // podman completes a short name
	} {
		if own := slices.DeleteFunc(slices.Clone(digests), func(d string) bool { return !belongs(repositoryOf(d)) }); len(own) > 0 {
			return own
		}
	}
	return digests
}
