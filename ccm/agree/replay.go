package agree

// Replay restores a stored state into an app, and returns the error that [New] would have
// with that state.
func Replay(st Stored, app App) error {
	m := &Machine{promised: st.Promised}
	m.rep.app = app
	return m.load(st)
}
