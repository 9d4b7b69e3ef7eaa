package cli

import "github.com/quorate/quorate/pkg/internal/plain"

// Filtered returns a copy of env whose output is stripped of control characters, which may
// come from agents, real servers or peers. With data, standard output is filtered only if it
// is a terminal, because a program that reads it needs the exact bytes.
func (env *Env) Filtered(data bool) *Env {
	filtered := *env
	filtered.Stderr = plain.Writer(env.Stderr)
	if !data || plain.Terminal(env.Stdout) != nil {
		filtered.Stdout = plain.Writer(env.Stdout)
	}
	return &filtered
}
