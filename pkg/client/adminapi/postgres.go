package adminapi

import "github.com/quorate/quorate/pkg/postgres/definition"

// Survey asks a node whether it could run a server of a database. It changes nothing there.
type Survey struct {
	// Spec may lack its version, and then its data directory.
	Spec definition.Spec `json:"spec"`
	// These select what is checked besides the installation: that the data directory is
	// unused, that the port is free, and that a server starts with the shared settings.
	Directory bool `json:"directory,omitempty"`
	Port      bool `json:"port,omitempty"`
	Settings  bool `json:"settings,omitempty"`
}

// Surveyed answers a [Survey].
type Surveyed struct {
	// Version is the major version that the node would run; 0 if it has none.
	Version int `json:"version,omitempty"`
	// Problems are sentences with their remedies.
	Problems []string `json:"problems,omitempty"`
	// Rejected is why a scratch server does not work with settings that are valid.
	Rejected string `json:"rejected,omitempty"`
}
