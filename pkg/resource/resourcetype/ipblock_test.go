package resourcetype

import (
	"maps"
	"net/netip"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.0/16": "10.0.0.0/16", "10.0.0.0/28": "10.0.0.0/28", "10.0.0.77/24": "10.0.0.0/24",
		"10.0.0.0/15": "", "10.0.0.0/29": "", "10.0.0.0/31": "", "10.0.0.0": "", "2001:db8::/24": "", "": "",
	} {
		block, ok := ParseIPBlock(text)
		if ok != (want != "") || ok && block.String() != want {
			t.Errorf("Parse(%q) = %v, %v; want %q (empty if invalid)", text, block, ok, want)
		}
	}
}

func blocks(texts ...string) (out []netip.Prefix) {
	for _, text := range texts {
		out = append(out, netip.MustParsePrefix(text))
	}
	return out
}

func TestWithin(t *testing.T) {
	vpc := blocks("10.0.0.0/20", "10.9.0.0/24")
	for text, want := range map[string]bool{"10.0.15.0/24": true, "10.9.0.0/24": true, "10.0.16.0/24": false, "10.9.0.0/23": false} {
		if got := IPBlockWithin(netip.MustParsePrefix(text), vpc); got != want {
			t.Errorf("Within(%s) = %v, want %v", text, got, want)
		}
	}
}

func TestOverlaps(t *testing.T) {
	got := IPBlockOverlaps(blocks("10.0.2.0/24", "10.0.0.16/28", "10.0.0.0/24", "10.0.1.0/24", "10.0.0.32/28", "10.0.2.0/24"))
	if want := map[int]int{1: 2, 4: 2, 5: 0}; !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if got := IPBlockOverlaps(nil); len(got) > 0 {
		t.Errorf("Overlaps(nil) = %v, want none", got)
	}
}
