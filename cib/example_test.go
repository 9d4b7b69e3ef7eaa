package cib_test

import (
	"fmt"
	"log"

	"github.com/quorate/quorate/cib"
)

// parse stands in for a subscription, whose events bring such elements.
func parse(xml string) *cib.Element {
	e, err := cib.Parse([]byte(xml), "example")
	if err != nil {
		log.Fatal(err)
	}
	return e
}

func ExampleVersionOf() {
	root := parse(`<cib admin_epoch="0" epoch="12" num_updates="3"/>`)
	fmt.Println(cib.VersionOf(root))
	// Output: 0.12.3
}

// All returns children only, not what lies deeper.
func ExampleElement_All() {
	resources := parse(`
		<resources>
		  <primitive id="address"/>
		  <group id="mail"><primitive id="postfix"/></group>
		  <primitive id="nginx"/>
		</resources>`)
	for _, primitive := range resources.All("primitive") {
		fmt.Println(primitive.Get("id"))
	}
	// Output:
	// address
	// nginx
}

func ExampleElement_Get() {
	primitive := parse(`<primitive id="web" class="systemd" type="nginx"/>`)
	fmt.Printf("%q %q\n", primitive.Get("type"), primitive.Get("provider"))
	// Output: "nginx" ""
}
