package configcheck

import "strings"

// Suggest returns the name of which a word is most likely a misspelling, or "".
func Suggest(word string, names []string) string {
	word = fold(word)
	best, limit := "", 2
	if len(word) <= 4 {
		limit = 1
	}
	for _, name := range names {
		if max(len(name)-len(word), len(word)-len(name)) > limit {
			continue
		}
		if d := distance(word, fold(name)); d <= limit {
			best, limit = name, d-1
		}
	}
	return best
}

func fold(s string) string { return strings.ReplaceAll(strings.ToLower(s), "_", "-") }

// didYouMean returns the end of a sentence with a suggestion, or "".
func didYouMean(word string, names []string) string {
	if s := Suggest(word, names); s != "" {
		return "; did you mean " + s + "?"
	}
	return ""
}

// distance counts the insertions, deletions, substitutions and transpositions that
// turn one word into another.
func distance(a, b string) int {
	older, old, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		older, old, row = old, row, older
		row[0] = i + 1
		for j := range len(b) {
			row[j+1] = 1 + min(old[j], old[j+1], row[j])
			if a[i] == b[j] {
				row[j+1] = old[j]
			} else if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], older[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
