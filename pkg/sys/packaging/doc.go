// Package packaging holds the scripts behind "make install" and "make package", and their
// tests. It is not part of the binary. stage.sh lists the files once for both.
package packaging
