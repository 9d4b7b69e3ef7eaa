package unit

import (
	"strings"
	"testing"
)

func TestContainersOfACommand(t *testing.T) {
	const project = "docker label=com.docker.compose.project"
	for command, want := range map[string]string{
		"/usr/bin/docker run --rm --name app --link db redis":      "docker name=^/?app$",
		`/bin/sh -c "exec docker container run --name=a.b image"`:  `docker name=^/?a\.b$`,
		"podman run --cidfile=/run/x -d --replace --name db image": "podman name=^/?db$",
		"docker start -a one":                            "docker name=^/?one$",
		"docker compose up -d":                           project + ".working_dir=/srv",
		"docker-compose -f shop/compose.yml up":          project + ".working_dir=/srv/shop",
		"docker compose --file /opt/shop/compose.yml up": project + ".working_dir=/opt/shop",
		"docker compose -p shop up":                      project + "=shop",
		"docker compose up db":                           "unknown",
		"docker run --rm image":                          "unknown",
		"podman run --rm image":                          "",
		"docker exec other run --name x":                 "",
		"/usr/sbin/nginx start":                          "",
	} {
		started, known := containersOf(strings.Fields(command), "/srv")
		got := ""
		for _, c := range started {
			got += c.Engine + " " + c.Filter
		}
		if !known {
			got += "unknown"
		}
		if got != want {
			t.Errorf("%s: %q, want %q", command, got, want)
		}
	}
}
