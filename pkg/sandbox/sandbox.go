package sandbox

import (
	"context"
	crand "crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// Options configures a sandbox. With the zero value, operations are instant, the clock is real and IDs are random.
type Options struct {
	// Speed is the factor by which operations are faster than on AWS. At 60, an operation that takes a minute on AWS takes a second. At 0,
	// every operation has finished by the first poll.
	Speed float64
	// Typical makes every operation take its median duration instead of a random one.
	Typical bool
	// Clock defaults to real time. It must not be scaled, because Speed already scales latencies. Only custom resource handlers use the clock
	// to sleep. Other operations compare the current time with their end time.
	Clock clock.Clock
	// Seed makes IDs, names and latencies reproducible. 0 chooses a random seed. Two processes that share a directory must not use the
	// same nonzero seed, because they would generate the same IDs.
	Seed uint64
	// Eventual simulates eventual consistency: a write takes some seconds to become visible to every service. The delay depends on
	// Seed and is shortened by WaitSpeed.
	Eventual bool
	// Types returns the schema of a resource type. If it is nil, the sandbox uses the schemas that are built into Slipway, and those in its
	// folder "types".
	Types func(name string) (*schema.Type, bool)
}

// instantWaits is how many times shorter than on AWS the eventual consistency delays are if Options.Speed is 0 (instant operations).
const instantWaits = 60

// WaitSpeed returns the factor by which the sandbox's clients should shorten their waits. At 60, a client waits a second instead of a
// minute. At 0, it need not wait at all.
func (o Options) WaitSpeed() float64 {
	if o.Eventual && o.Speed == 0 {
		return instantWaits
	}
	return o.Speed
}

// Sandbox is a simulated AWS in one SQLite file. Several processes may open one directory at once. All methods are
// safe for concurrent use.
type Sandbox struct {
	db       *database
	clock    clock.Clock
	speed    float64
	seed     uint64
	eventual bool
	waits    float64
	types    func(string) (*schema.Type, bool)
	// schemas holds the JSON schemas that were loaded from the folder "types", by type name.
	schemas   map[string][]byte
	shapes    map[string]*shape
	relations relations
	latencies latencies

	mu     sync.Mutex // guards rng and server
	rng    *rand.Rand
	server *http.Server
	url    string
}

// Open opens or creates the sandbox in dir (file DatabaseName).
func Open(ctx context.Context, dir string, opts Options) (*Sandbox, error) {
	s := &Sandbox{clock: opts.Clock, speed: opts.Speed, seed: opts.Seed, eventual: opts.Eventual, waits: opts.WaitSpeed(), types: opts.Types}
	if s.clock == nil {
		s.clock = clock.Real{}
	}
	if s.types == nil {
		if err := s.register(filepath.Join(dir, typesFolder)); err != nil {
			return nil, err
		}
	}
	if s.seed == 0 {
		var b [8]byte
		if _, err := crand.Read(b[:]); err != nil {
			return nil, fmt.Errorf("seeding the sandbox: %w", err)
		}
		s.seed = binary.LittleEndian.Uint64(b[:])
	}
	s.rng = rand.New(rand.NewPCG(s.seed, s.seed>>17))
	var err error
	if s.shapes, err = parseShapes(shapesTable); err != nil {
		return nil, err
	}
	if s.relations, err = parseRelations(relationsTable); err != nil {
		return nil, err
	}
	if s.latencies, err = parseLatencies(latencyTable); err != nil {
		return nil, err
	}
	if opts.Typical {
		s.latencies.typical()
	}
	if s.db, err = openDatabase(ctx, dir); err != nil {
		return nil, err
	}
	return s, nil
}

// Serve starts the HTTP server on a free loopback port, unless it is already running. It returns the server's URL, which is the endpoint
// for Cloud Control, STS and the direct API.
func (s *Sandbox) Serve() (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server != nil {
		return s.url, nil
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("starting the sandbox's server: %w", err)
	}
	s.server = &http.Server{Handler: s, ReadHeaderTimeout: 10 * time.Second}
	s.url = "http://" + listener.Addr().String()
	go func(server *http.Server) { _ = server.Serve(listener) }(s.server)
	return s.url, nil
}

// Close stops the server and closes the file.
func (s *Sandbox) Close() error {
	s.mu.Lock()
	server := s.server
	s.mu.Unlock()
	var err error
	if server != nil {
		err = server.Close()
	}
	return errors.Join(err, s.db.close())
}

func (s *Sandbox) now() time.Time { return s.clock.Now() }

// withGenerator calls use with a new generator of random IDs and names. The generator is not tied to any resource. It is seeded from the
// sandbox's random number generator.
func (s *Sandbox) withGenerator(use func(*generator)) {
	s.mu.Lock()
	rng := rand.New(rand.NewPCG(s.rng.Uint64(), s.rng.Uint64()))
	s.mu.Unlock()
	use(&generator{rng: rng})
}
