package intrinsic

import (
	"fmt"
	"math/big"
	"net/netip"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// cidr evaluates Fn::Cidr [ipBlock, count, cidrBits]. It returns the first "count" subnets of the block, each with cidrBits host bits. If
// the block is unknown, the result is a list of that many unknown values
// (https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/intrinsic-function-reference-cidr.html).
func (e *evaluation) cidr(arg any, path string) any {
	list, ok := e.arguments(arg, path, 3, 3, "an IP block, a count and the number of host bits")
	if !ok {
		return failed{}
	}
	block := e.value(list[0], item(path, 0))
	count := e.value(list[1], item(path, 1))
	bits := e.value(list[2], item(path, 2))
	if b, stop := blocked(count, bits); stop {
		return b
	}
	n, ok := parseInteger(count)
	if !ok || n < 1 || n > 256 {
		return e.failOn(count, item(path, 1), "the count is not a whole number from 1 to 256", foundNumber(n, ok), block, bits)
	}
	hostBits, ok := parseInteger(bits)
	if !ok || hostBits < 1 || hostBits > 128 {
		return e.failOn(bits, item(path, 2), "the number of host bits is out of range", "it is a whole number from 1 to 32, or 128 for IPv6", block, count)
	}
	if unknown, stop := blocked(block); stop {
		if _, bad := unknown.(failed); bad {
			return unknown
		}
		return slices.Repeat([]any{unknown}, int(n))
	}
	s, isText := jsonvalue.FormatScalar(block)
	prefix, err := netip.ParsePrefix(s)
	if !isText || err != nil {
		return e.failOn(block, item(path, 0), "the IP block is not in CIDR notation", "found "+kindOf(block), count, bits)
	}
	if !e.fits(prefix, n, hostBits, path) {
		return failed{}
	}
	return networks(prefix.Masked().Addr(), int(n), prefix.Addr().BitLen()-int(hostBits))
}

// foundNumber returns "found n" for an error message, or "" if the value is not a number.
func foundNumber(n int64, isNumber bool) string {
	if !isNumber {
		return ""
	}
	return fmt.Sprintf("found %d", n)
}

// fits reports whether a block has room for n networks. If not, it adds a diagnostic.
func (e *evaluation) fits(block netip.Prefix, n, hostBits int64, path string) bool {
	size := block.Addr().BitLen()
	room := size - int(hostBits) - block.Bits()
	switch {
	case hostBits > int64(size):
		e.failf(item(path, 2), "the number of host bits is out of range", "it is a whole number from 1 to %d", size)
	case room < 0:
		e.failf(path, "the networks would be larger than the block", "the block has %d host bits, the networks %d", size-block.Bits(), hostBits)
	case room < 63 && n > int64(1)<<room:
		e.failf(path, "the block has no room for so many networks", "%d fit, %d are asked for", int64(1)<<room, n)
	default:
		return true
	}
	return false
}

func networks(start netip.Addr, n, bits int) []any {
	size := start.BitLen()
	step := new(big.Int).Lsh(big.NewInt(1), uint(size-bits))
	at := new(big.Int).SetBytes(start.AsSlice())
	out := make([]any, n)
	for i := range out {
		raw := at.FillBytes(make([]byte, size/8))
		addr, _ := netip.AddrFromSlice(raw)
		out[i] = fmt.Sprintf("%s/%d", notation(addr), bits)
		at.Add(at, step)
	}
	return out
}

// notation formats an address as CloudFormation and cdkd do. An IPv6 address has eight groups without leading zeros, and no "::".
func notation(a netip.Addr) string {
	if a.Is4() {
		return a.String()
	}
	b := a.As16()
	s := ""
	for i := 0; i < 16; i += 2 {
		if i > 0 {
			s += ":"
		}
		s += fmt.Sprintf("%x", uint16(b[i])<<8|uint16(b[i+1]))
	}
	return s
}
