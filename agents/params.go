package agents

// CheckParams returns the error with which a built-in agent would reject these
// parameters on any node, or nil. It does not look at the machine.
func CheckParams(a Agent, params map[string]string) error {
	if c, ok := a.(interface{ vet(map[string]string) error }); ok {
		return c.vet(params)
	}
	return nil
}

func (s *standard) vet(params map[string]string) error {
	c := &request{Env: &Env{Params: named(params, s.args)}, agent: s}
	if err := c.checkParams(); err != nil || s.check == nil {
		return err
	}
	return s.check(c)
}

func (a *ipaddr) vet(params map[string]string) error {
	if _, err := parseIPSpec(params); err != nil {
		return err
	}
	return refuse(params)
}
