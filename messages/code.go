package messages

// PutInto sets a processor's code to this code.
func (c *Code) PutInto(p *Processor) {
	p.CommitLevel, p.CommitEdition, p.Upload = c.CommitLevel, c.Edition, c.Upload
	p.Gitrepo, p.ResolvedCommit, p.Module, p.Modulepath = c.Gitrepo, c.Commit, c.Module, c.Modulepath
	p.Requirements, p.Python, p.Restarted, p.Serving = c.Requirements, c.Python, c.Restarted, nil
	p.Overrides, p.Build, p.App, p.AppOptions = c.Overrides, c.Build, c.App, c.AppOptions
}
