package finding

// Setup is how one node is set up for a resource, for a comparison with the node that runs it.
type Setup struct {
	// Resource is the id of a primitive.
	Resource string `json:"resource"`
	// Active: the resource serves its clients from this node.
	Active bool `json:"active,omitempty"`
	// Basis is equal on nodes whose Files can be compared. It is "" if they cannot be.
	Basis string `json:"basis,omitempty"`
	// Files has the keyed digests of each configuration file. Two files are alike if they have
	// a digest in common, or if one has none.
	Files map[string][]string `json:"files,omitempty"`
	// Settings has the keyed digests of the lines of each setting in Files, by its name. It is empty if they are too many.
	Settings map[string][]string `json:"settings,omitempty"`
	// Usable and Unusable are the paths that the configuration names, by their keyed digests.
	Usable   []string            `json:"usable,omitempty"`
	Unusable map[string]Obstacle `json:"unusable,omitempty"`
	// Owners has "UID:GID" of the users whose data is on a file system of the cluster.
	Owners map[string]string `json:"owners,omitempty"`
	// DataShared: the service is a database that does not start on data of another uid, and its data directory is there.
	DataShared bool `json:"data_shared,omitempty"`
	// Version is the major version of a database server, such as 15 or 10.11.
	Version []int `json:"version,omitempty"`
	// UUID is that of the file system on the device of a Filesystem.
	UUID string `json:"uuid,omitempty"`
	// Open are the TCP ports on which an active service listens and which the firewall lets in.
	Open []uint16 `json:"open,omitempty"`
	// Blocked has the firewall's rule for each of the service's TCP ports that it drops.
	Blocked map[uint16]string `json:"blocked,omitempty"`
	// Restricted are those that it drops except for the interfaces or clients from which it accepts everything.
	Restricted []uint16 `json:"restricted,omitempty"`
	// Running: it is a proxy that runs on standbys too, and Listening are its ports at the floating address.
	Running   bool     `json:"running,omitempty"`
	Listening []uint16 `json:"listening,omitempty"`
	// Access is a digest of the ports, password, user names and protected mode of Redis, which survives a rewrite of its file.
	Access string `json:"access,omitempty"`
	// LocalOnly: by its configuration, it would accept no connection from another machine.
	LocalOnly bool `json:"local_only,omitempty"`
	// Binds are the TCP ports at which its configuration makes it listen on a floating address that it is tied to. BindsKnown: they have been read.
	Binds      []uint16 `json:"binds,omitempty"`
	BindsKnown bool     `json:"binds_known,omitempty"`
}

// CompareAttribute is the meta attribute that, if false, exempts a resource from the comparison of nodes.
const CompareAttribute = "compare-nodes"
