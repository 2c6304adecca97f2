package provider

import "sync"

// Clients caches one client for each account and region. Building a client resolves endpoints, signers and middleware, and a new client shares
// no connections with earlier ones. The returned function is safe for concurrent use.
func Clients[C any](build func(account, region string) C) func(account, region string) C {
	type scope struct{ account, region string }
	var mu sync.Mutex
	clients := map[scope]C{}
	return func(account, region string) C {
		mu.Lock()
		defer mu.Unlock()
		at := scope{account, region}
		client, ok := clients[at]
		if !ok {
			client = build(account, region)
			clients[at] = client
		}
		return client
	}
}
