package client_test

import (
	"context"
	"fmt"
	"log"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
)

// The first event of a subscription has the whole CIB, so a program that reads it once stops there.
func ExampleDial() {
	daemon := startDaemon()
	defer daemon.stop()

	c, err := client.Dial(daemon.runDir) // on a node: "/var/run/heartbeat"
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	err = c.Subscribe(context.Background(), func(e *client.Event) bool {
		fmt.Println("CIB version", cib.VersionOf(e.Root))
		return false
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output: CIB version 0.4.0
}

// Each later version of the CIB comes with the patch that leads to it.
func ExampleClient_Subscribe() {
	daemon := startDaemon()
	defer daemon.stop()

	c, err := client.Dial(daemon.runDir)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	err = c.Subscribe(context.Background(), func(e *client.Event) bool {
		fmt.Println("version", cib.VersionOf(e.Root))
		if e.Patch == nil {
			daemon.addResource("nginx")
			return true
		}
		for _, change := range e.Patch.All("change") {
			fmt.Println(change.Get("operation"), change.Get("path"))
		}
		return false
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// version 0.4.0
	// version 0.5.0
	// modify /cib
	// create /cib/configuration/resources
}

func ExampleEvent_Peer() {
	daemon := startDaemon()
	defer daemon.stop()

	c, err := client.Dial(daemon.runDir)
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	err = c.Subscribe(context.Background(), func(e *client.Event) bool {
		for _, node := range []string{"alice", "bob", "carol"} {
			fmt.Printf("%s: %q\n", node, e.Peer(node))
		}
		return false
	})
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// alice: "active"
	// bob: "dead"
	// carol: ""
}
