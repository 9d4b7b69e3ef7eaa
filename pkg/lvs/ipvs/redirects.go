package ipvs

import (
	"errors"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// redirectsTable is the table of [DropRedirects].
const redirectsTable = "quorate_redirects"

// DropRedirects turns a firewall rule on or off that drops the ICMPv6 redirects of this
// node. They would make a real server bypass NAT, and IPv6 has no send_redirects setting.
func DropRedirects(on bool) error {
	const chain, ndRedirect = "output", 137
	return alone(func(w *wire) error {
		query := &nftBatch{table: tableFor(true), name: redirectsTable}
		query.add(unix.NFT_MSG_GETTABLE, 0, nil)
		err := w.exchange(func([]byte) error { return nil }, query.msgs...)
		if err != nil && !errors.Is(err, unix.ENOENT) {
			return err
		}
		if present := err == nil; present == on {
			return nil
		}
		b := &nftBatch{table: query.table, name: redirectsTable}
		if !on {
			b.add(unix.NFT_MSG_DELTABLE, 0, nil)
			return commit(w, b)
		}
		b.add(unix.NFT_MSG_NEWTABLE, unix.NLM_F_CREATE, nil)
		b.add(unix.NFT_MSG_NEWCHAIN, unix.NLM_F_CREATE, func(a *attrs) {
			a.text(unix.NFTA_CHAIN_NAME, chain)
			a.hook(unix.NF_INET_LOCAL_OUT, 0, "filter")
		})
		b.rule(chain, "replies must pass the director", []expr.Any{
			&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: reg1},
			&expr.Cmp{Register: reg1, Data: []byte{unix.IPPROTO_ICMPV6}},
			&expr.Payload{DestRegister: reg1, Base: expr.PayloadBaseTransportHeader, Len: 1},
			&expr.Cmp{Register: reg1, Data: []byte{ndRedirect}},
			&expr.Verdict{Kind: expr.VerdictDrop},
		})
		return commit(w, b)
	})
}
