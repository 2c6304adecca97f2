package direct

// Describe sends a request that both Kind.Stable and Kind.Read need. The read that ends an operation gets the response in which Stable has
// just found the resource ready, and sends none.
func Describe[C, Out any](c *Call[C], request func() (*Out, error)) (*Out, error) {
	if c.pos == nil {
		return request()
	}
	last, known := c.pos.described.(*Out)
	c.pos.described = nil
	if known && c.pos.Phase == phaseRead {
		return last, nil
	}
	out, err := request()
	if err == nil && c.pos.Phase != phaseRead {
		c.pos.described = out
	}
	return out, err
}
