// Addons bundles what the test cluster needs besides Kubernetes: etcd, a network policy enforcer and a volume
// provisioner. The first argument names the program.
package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"go.etcd.io/etcd/server/v3/etcdmain"
)

var programs = map[string]func() *cobra.Command{}

func main() {
	if len(os.Args) > 1 {
		os.Args = os.Args[1:]
		if os.Args[0] == "etcd" {
			etcdmain.Main(os.Args)
			return
		}
		if program, ok := programs[os.Args[0]]; ok {
			if program().Execute() != nil {
				os.Exit(1)
			}
			return
		}
	}
	fmt.Fprintln(os.Stderr, "usage: addons etcd|network-policies|volumes [ARGUMENT...]")
	os.Exit(64)
}
