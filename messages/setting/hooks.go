package setting

import "github.com/elasticcode/flow/messages"

// on makes a method a hook of its class. Its value is messages.OnConnect or messages.OnDisconnect.
const on = "on"

// HookEvent returns the event for which a function's settings make it a hook, or "".
func HookEvent(settings []*messages.Setting) string {
	for _, s := range settings {
		if s.GetName() == on {
			return s.Value
		}
	}
	return ""
}

// checkHook returns an error if a function is declared as a hook, but cannot be one.
func checkHook(f *messages.Function) error {
	event := ""
	for _, s := range f.GetSettings() {
		switch {
		case s.Name != on:
			continue
		case s.Unread || s.Value != messages.OnConnect && s.Value != messages.OnDisconnect:
			return refuse(f.Name, s, `value must be "connect" or "disconnect"`)
		case !f.Kind.Method() || f.Kind == messages.FunctionKind_FUNCTION_READONLY_METHOD:
			return refuse(f.Name, s, "only an actor's method that is not read-only can be a hook")
		case event != "" && event != s.Value:
			return refuse(f.Name, s, "a method cannot be both hooks")
		}
		event = s.Value
	}
	return nil
}

// CheckHooks returns an error if a class has two hooks for the same event.
func CheckHooks(functions []*messages.Function) error {
	first := map[[2]string]string{} // by class and event
	for _, f := range functions {
		event := HookEvent(f.Settings)
		if event == "" || f.Retired {
			continue
		}
		class, _ := messages.SplitMethod(f.Name)
		if other, ok := first[[2]string{class, event}]; ok {
			return refuse(f.Name, &messages.Setting{Name: on, Value: event}, other+" is already the class's hook for this event")
		}
		first[[2]string{class, event}] = f.Name
	}
	return nil
}
