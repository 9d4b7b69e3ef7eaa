package cib

// OptionProblem returns the sentence that [Check] has for an unusable value of a
// cluster option or meta attribute, or "".
func OptionProblem(name, value string) string {
	var c checker
	if c.option(New("nvpair", "name", name, "value", value), ""); len(c.problems) == 0 {
		return ""
	}
	return c.problems[0].Sentence
}
