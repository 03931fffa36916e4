package pricing

import "testing"

var sink uint64

func BenchmarkTotal(b *testing.B) {
	for i := 0; i < b.N; i++ {
		sink = Total(sink)
	}
}
