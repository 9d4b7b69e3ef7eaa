package seedrow

// Remarks say of rows without a test why they have none.
var Remarks = map[string]string{
	"003-090": "a line of another program",
	"003-100": "lines of the kernel of that time",
	"000-021": background,
	"002-002": background,
	"002-015": background,
	"002-022": background,
	"002-029": background,
	"002-072": background,
	"003-117": background,
	"004-001": background,
	"004-030": background,
}

const background = "background or advice; not tested"
