package code

import (
	"cmp"
	"context"

	"github.com/elasticcode/flow/internal/code/build"
	"github.com/elasticcode/flow/internal/code/module"
	"github.com/elasticcode/flow/messages"
)

// requestedImage returns the image that a processor's settings select now. It has no reference if the
// processor uses no container.
func (s *Source) requestedImage(ctx context.Context, p *messages.Processor, language string) (build.Image, error) {
	if !p.GetUseContainer() {
		return build.Image{}, nil
	}
	return s.host.FindImage(ctx, imageOf(p, language))
}

// imageOf returns the image name that a processor requests.
func imageOf(p *messages.Processor, language string) string {
	name, version := p.GetContainerImage(), p.GetContainerVersion()
	for _, l := range messages.Languages {
		if name == "" && l.Name == language {
			name, version = l.Image, cmp.Or(version, l.Tag)
		}
	}
	if version != "" && !build.HasTag(name) {
		name += ":" + version
	}
	return name
}

// parserOf returns the language that parses the code of a processor with a resolved commit.
func (s *Source) parserOf(ctx context.Context, p *messages.Processor, m module.Module) (language, error) {
	return s.parserIn(ctx, p, build.Image{Reference: messages.PinnedImage(p.GetResolvedCommit())}, m)
}

// parserIn returns the language that parses code which runs in an image, or on the host if that has no reference.
func (s *Source) parserIn(ctx context.Context, p *messages.Processor, image build.Image, m module.Module) (language, error) {
	switch {
	case image.Reference == "":
		return s.languageOf(ctx, p, m)
	case m.Language == messages.Python: // the interpreter's version determines the syntax
		return s.pythonInstaller().ParserIn(p, image), nil
	}
	return s.languageOf(ctx, &messages.Processor{}, m) // the processor's interpreter may exist only in the image
}

// contain prepares a checkout to run in an image. The image's interpreter installs the
// requirements.
func (s *Source) contain(ctx context.Context, p *messages.Processor, c build.Checkout, reference string, progress func(string), e *messages.Environment) error {
	progress("looking for image " + reference)
	image, err := s.host.FindImage(ctx, reference)
	if err != nil {
		return err
	}
	image.Reference = reference
	e.Container = image.Container()
	if c.Module.Language == messages.Python {
		return s.pythonInstaller().PrepareInContainer(ctx, *image.Engine, p, c, progress, e)
	}
	code, err := s.parserIn(ctx, p, image, c.Module)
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
