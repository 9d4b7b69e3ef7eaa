// Package journal is the file by which the guard and a restarted daemon know what is active on this
// node, and which operations were under way. It has one JSON object a line and lasts for one boot.
// During an upgrade one release reads what another has written, so keys may be added but never renamed.
package journal
