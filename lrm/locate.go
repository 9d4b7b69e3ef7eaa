package lrm

// Locate tells what would carry an operation out. It returns the operation with the class that is
// executed, and the script, which is "" for a built-in agent or a unit of systemd. An error says
// why the script cannot be run.
func Locate(cfg Config, op Op) (real Op, script string, err error) {
	if err := checkNames(&op); err != nil {
		return op, "", err
	}
	l := bare(cfg)
	l.resolve(&op)
	l.resolveShipped(&op)
	if _, builtin := l.builtin(&op); builtin || op.Class == "systemd" {
		return op, "", nil
	}
	script, _, err = l.script(&op)
	return op, script, err
}
