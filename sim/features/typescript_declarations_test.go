//go:build e2e

package features

import (
	"testing"

	"github.com/elasticcode/flow/sim/chaos"
)

// newDeclarationsShell returns a shell with a node, in a repository with testdata/declarations.
// The repository has links to its packages, so that nothing is installed.
func newDeclarationsShell(t *testing.T) *pageShell {
	t.Helper()
	s := newNPMShell(t)
	s.follow("flow-node &", "")
	s.check(`cp -r ~/flow/sim/features/testdata/declarations/. . && git init -q && mkdir node_modules && sdk=$(realpath ~/flow/sdk/typescript)`, "")
	s.check(`ln -s "$sdk"/{elasticcode,node_modules/{@types,tsx,valibot,zod}} node_modules && PATH=$sdk/node_modules/.bin:$PATH api=`+s.api, "")
	s.check(`save() { git add --force . && git commit -qm Save; }`, "")
	return s
}

func TestDeclarationsRunFromGit(t *testing.T) {
	t.Parallel()
	s := newDeclarationsShell(t)
	for _, step := range [][2]string{
		{`save && flowcli spawn --dry-run`, "mail.remind\npay.charge\nshop.Cart.add\nshop.Cart.pay\nshop.Cart.total\nshop.checkout\nshop.download\nshop.pages\nshop.pushed\nsweep"},
		{`flowcli spawn -w 2 && tsx client.ts $api ada`, "passed"},
		{`flowcli -o table run pay.charge customer=123 cents=5`, "123 5 EUR"},
		{`flowcli -o table reproduce last`, "123 5 EUR"},
		{`flowcli socket pause pay.charge && flowcli run pay.charge customer=ada cents=5 --no-wait`, ""},
		{`sed -i 's/cents: z.number(),/cents: z.number().min(6),/' src/shop.ts && ! flowcli -o table check shop`, "...bad input: cents: Too small..."},
		{`git checkout -q src && tsx --test shop.test.ts`, "... pass 2"},
	} {
		s.check(step[0], step[1])
	}
}

// The bundle has its own copy of the package, and its calls share an event loop.
func TestDeclarationsRunFromAMinifiedBundle(t *testing.T) {
	t.Parallel()
	s := newDeclarationsShell(t)
	s.check(`esbuild src/shop.ts --bundle --minify --platform=node --format=esm --log-level=warning --outfile=image/shop.mjs && cd image`, "")
	s.follow("flow-node worker --app shop.mjs --concurrency 10 &", "")
	s.check(`cd .. && tsx client.ts $api ada`, "passed")
}

func TestDeclarationsRunAfterRemoveComments(t *testing.T) {
	chaos.Long(t)
	t.Parallel()
	s := newDeclarationsShell(t)
	s.check(`node "$sdk/node_modules/typescript/bin/tsc" --module commonjs --moduleResolution bundler && echo {} > out/package.json`, "")
	s.follow("flow-node worker --app out/shop.js &", "")
	s.check(`tsx client.ts $api ada`, "passed")
}

func TestTagsBecomeDeclarationsWithoutLoss(t *testing.T) {
	t.Parallel()
	for kind, prepare := range map[string]string{
		"app":    `echo '{"elasticcode": {"name": "orders", "app": "orders.mjs", "edition": 3}}' > package.json; ship=shipping.send`,
		"module": `echo '{"elasticcode": {"module": "orders", "edition": 3}}' > package.json; ship=orders.ship; sed -i 's/ name=shipping.send//; s/ function: "orders.ship",//; s/shipping.send/orders.ship/' moved/*`,
	} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			s := newDeclarationsShell(t)
			for _, step := range [][2]string{
				{prepare, ""},
				{`cp moved/tagged.mjs orders.mjs && save && flowcli spawn -w 1`, ""},
				{`order=$(flowcli run orders.fulfil 7 --no-wait) && until flowcli explain call $order | grep -q 'answer to go'; do sleep 0.1; done`, ""},
				{`for socket in orders.price $ship orders.Counter.add; do flowcli socket pause $socket; done`, ""},
				{`calls=$(for call in 'orders.price 10' 'orders.price net=10 vat=1' $ship' order={"id":1}' 'orders.Counter.add c by=2'; do flowcli run $call --no-wait; done)`, ""},
				{`cp moved/declared.mjs orders.mjs && flowcli check orders --strict && save && flowcli spawn`, ""},
				{`for socket in orders.price $ship orders.Counter.add; do flowcli socket resume $socket; done`, ""},
				{`for call in $calls; do flowcli call result $call; done`, "12\n20\n...P-1...\n3"},
				{`flowcli workflow upgrade $order && flowcli workflow answer $order go 1 && flowcli call result $order`, `["declared",15,1,"noted",1,"P-7"]`},
			} {
				s.check(step[0], step[1])
			}
		})
	}
}
