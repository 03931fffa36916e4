package pricing

const steps = 1000

// Total takes a time that is proportional to steps.
func Total(seed uint64) uint64 {
	for step := uint64(0); step < steps; step++ {
		seed = (seed^seed>>15)*0x2c1b3c6d + step
	}
	return seed
}
