package code

import (
	"cmp"
	"context"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/messages"
)

// pinnedImage returns the digest reference of the image that a processor's functions run in.
func (s *Source) pinnedImage(ctx context.Context, p *messages.Processor, language string) (string, error) {
	engine, err := build.FindEngine(ctx)
	if err != nil {
		return "", err
	}
	return engine.Pin(ctx, imageOf(p, language))
}

// imageOf returns the image name that a processor requests.
func imageOf(p *messages.Processor, language string) string {
	name, version := p.GetContainerImage(), p.GetContainerVersion()
	for _, l := range messages.Languages {
		if name == "" && l.Name == language {
			name, version = l.Image, cmp.Or(version, l.Tag)
		}
	}
	if version != "" {
		name += ":" + version
	}
	return name
}

// reader returns the processor to use for parsing its code. Its own interpreter may exist only in
// the image.
func reader(p *messages.Processor) *messages.Processor {
	if !p.GetUseContainer() {
		return p
	}
	return &messages.Processor{}
}

// contain prepares a checkout to run in an image. The image's interpreter installs the
// requirements.
func (s *Source) contain(ctx context.Context, p *messages.Processor, c build.Checkout, image string, progress func(string), e *messages.Environment) error {
	engine, err := build.FindEngine(ctx)
	if err != nil {
		return err
	}
	progress("looking for image " + image)
	if _, err := engine.Pin(ctx, image); err != nil {
		return err
	}
	e.Container = &messages.Container{Engine: engine.Path, Image: image, User: engine.User}
	if c.Module.Language == messages.Python {
		return s.pythonInstaller().PrepareInContainer(ctx, p, c, progress, e)
	}
	code, err := s.languageOf(ctx, reader(&messages.Processor{UseContainer: true}), c.Module)
	if err != nil {
		return err
	}
	if err := code.Prepare(ctx, p, c, progress, e); err != nil {
		return err
	}
	if e.Interpreter = cmp.Or(p.GetPython(), "node"); c.Module.Language == messages.Shell {
		e.Interpreter, e.Shell = "python3", "bash"
	}
	return nil
}
