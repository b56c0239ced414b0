package saves

// An Environment is the result of comparing a developer's installed packages with a project.
type Environment struct {
	Location    string   // the folder of the packages; empty if the developer has none
	Interpreter string   // its absolute path
	Problem     string   // why it cannot run the project; empty if it can
	Local       []string // the folders of the dependencies that are linked to their source code
	Inputs      []string // the files and folders that determine this result; some may not exist
}

// Usable reports whether the project can run in place.
func (e Environment) Usable() bool { return e.Location != "" && e.Problem == "" }
