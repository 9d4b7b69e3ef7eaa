package crm

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/fencing/devices"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// This file is the stand-in of corosync-cmapctl, as far as fence_scsi calls it.

const clusterNameKey = "totem.cluster_name"

// NewCmapctl returns the command.
func NewCmapctl(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   fencing.SCSICommand + " " + clusterNameKey + " | nodelist",
		Short: "the name of the cluster and the numbers of the nodes, for fence_scsi",
		Long: `corosync-cmapctl answers the two queries from which fence_scsi makes reservation keys.
The name is that of the directive "cluster" in ha.cf. A node's number is its position
in the device's parameter ` + fencing.SCSIParameter + `, or else is made from its name.`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), 30*time.Second)
			defer cancel()
			if len(args) == 0 {
				return printKey(ctx, env, "")
			}
			for _, key := range args {
				if err := printKey(ctx, env, key); err != nil {
					return err
				}
			}
			return nil
		},
	}
	c.Flags().BoolP("get", "g", false, "print the key, as without this option")
	return c
}

func printKey(ctx context.Context, env *cli.Env, key string) error {
	switch key {
	case clusterNameKey:
		return printClusterName(ctx, env)
	case "nodelist", "nodelist.", "nodelist.node", "nodelist.node.":
		return printNodes(ctx, env)
	}
	return exitcode.Errorf(exitcode.Usage, "%s: %q is not supported: this cluster runs Quorate, which answers only %s and nodelist; see crm_node --list and quorate status", fencing.SCSICommand, key, clusterNameKey)
}

func printClusterName(ctx context.Context, env *cli.Env) error {
	st, err := client.StatusAt(ctx, env.RunDir)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(env.Stdout, "%s (str) = %s\n", clusterNameKey, st.Parameters["cluster"])
	return err
}

func printNodes(ctx context.Context, env *cli.Env) error {
	doc, err := source.Load(ctx, env, source.Source{NoHistory: true})
	if err != nil {
		return err
	}
	list, given := os.LookupEnv(fencing.SCSIVariable)
	if !given {
		if list, err = configuredList(doc.Root); err != nil {
			return exitcode.Errorf(exitcode.Config, "%s: %w", fencing.SCSICommand, err)
		}
	}
	var names []string
	for _, n := range doc.Root.Path("configuration", "nodes").All("node") {
		if t := n.Get("type"); t != "ping" && t != "remote" {
			names = append(names, n.Get("uname"))
		}
	}
	nodes, err := fencing.SCSINumber(names, list)
	if err != nil {
		return exitcode.Errorf(exitcode.Config, "%s: %w", fencing.SCSICommand, err)
	}
	for _, n := range nodes {
		fmt.Fprintf(env.Stdout, "nodelist.node.%d.name (str) = %s\n", n.Number, n.Name)
	}
	return nil
}

// configuredList returns the list that the devices have, for a call that the daemon has not caused.
func configuredList(root *cib.Element) (string, error) {
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return "", err
	}
	lists := devices.Read(root, res).Nodelists()
	if len(lists) > 1 {
		return "", fmt.Errorf("the %s devices differ in %s: give all the same", fencing.SCSIAgent, fencing.SCSIParameter)
	}
	return strings.Join(lists, ""), nil
}
