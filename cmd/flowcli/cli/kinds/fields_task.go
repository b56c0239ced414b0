package kinds

var taskFields = []Field{
	{Path: "task.code", Long: "code", Short: "c", Form: AsTextFile, Usage: "file with source code that overrides the function in the repository"},
	{Path: "task.mixin", Long: "mixin", Form: AsSwitch, Usage: "add the code to the module as a new function, instead of overriding an existing function"},
}
