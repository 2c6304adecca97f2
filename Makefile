# Slipway. `make help` lists the targets.
SHELL := /bin/sh
GO ?= go
BIN := bin/slipway
GOLANGCI_VERSION := v2.15.0
ASL_VALIDATOR_VERSION := 4.0.0
TOOLS := $(CURDIR)/.cache/tools
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
LDFLAGS := -X main.release=$(VERSION) -X github.com/slipway-cdk/slipway/cli/command.release=$(VERSION)
# AWS's clients are most of the program, and wait for the network: without inlining their code is a quarter to a third smaller.
SMALL := -gcflags=github.com/aws/aws-sdk-go-v2/service/...=-l
DEMO_DIR := .cache/demo
FUZZTIME ?= 60s
SEEDS ?= 1000
SEED ?= 0
KILLS ?= 50
ROUNDS ?= 3
LAMBDA_ARCH ?= arm64
FUNCTIONS := $(filter-out pack,$(patsubst functions/%/main.go,%,$(wildcard functions/*/main.go)))

.PHONY: help build install packages test-packages test-apps demo test lint fmt bench bench-growth bench-init bench-peer bench-waves lambdas test-kill sim sim-mutants mutants api test-emulators test-diff-oracle fuzz json-schemas schema models synth clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*##/\t/' | expand -t 18

# The tag leaves out a server that finds its methods by name: with it the linker has to keep every call of every AWS client.
build: ## build bin/slipway
	@mkdir -p bin
	$(GO) build $(SMALL) -tags lambda.norpc -ldflags '$(LDFLAGS) -s -w' -o $(BIN) ./cli/slipway

install: ## put slipway where go install puts programs
	$(GO) install $(SMALL) -tags lambda.norpc -ldflags '$(LDFLAGS) -s -w' ./cli/slipway

packages: synth ## archives, deb and rpm in dist/packages; needs goreleaser 2 and syft; TARGETS=linux_amd64,… builds only these
	VERSION='$(VERSION)' TARGETS='$(TARGETS)' sh cli/packaging/build.sh

demo: ## deploy, change and destroy the guestbook example against the simulated AWS
	@mkdir -p $(DEMO_DIR)
	$(GO) build -tags localonly -ldflags '$(LDFLAGS) -s -w' -o $(DEMO_DIR)/bin/ ./cli/slipway ./examples/guestbook
	@sh examples/demo.sh $(CURDIR)/$(DEMO_DIR)/bin/slipway $(CURDIR)/$(DEMO_DIR)

test: ## run every test
	$(GO) test -timeout 20m ./...

test-kill: ## kill 50 deploys at random moments, and go on as people would; KILLS=N, SEED=S repeats one
	SLIPWAY_KILLS=$(KILLS) SLIPWAY_KILL_SEED=$(SEED) $(GO) test -count=1 -timeout 30m -v -run 'KilledAtAnyMoment|AfterAKill' ./pkg/local

sim: ## play SEEDS whole deployments with faults, from SEED on (a random one); pkg/sim/README.md
	$(GO) test ./pkg/sim -run '^TestHistories$$' -count 1 -timeout 120m -v -args -seeds $(SEEDS) -seed $(SEED)

sim-mutants: ## play the engine with documented bugs in it: each must break an invariant within 5,000 histories
	$(GO) test ./pkg/sim -run '^TestMutants$$' -count 1 -timeout 600m -v -args -mutants 5000

mutants: ## plant faults in pkg/state and pkg/run; at least 80 % must be noticed; MUTANTS=packages
	$(GO) run ./internal/mutants $(MUTANTS)

api: ## compare the exported Go names with the release; docs/compatibility.md
	$(GO) run ./internal/api

lint: $(TOOLS)/golangci-lint ## vet, static analysis, package rules, state machine definitions
	$(GO) vet ./...
	$(TOOLS)/golangci-lint run ./...
	sh statemachine/validate.sh $(ASL_VALIDATOR_VERSION)

$(TOOLS)/golangci-lint:
	@mkdir -p $(TOOLS)
	GOBIN=$(TOOLS) GOFLAGS= $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$(GOLANGCI_VERSION)

fmt: ## format the code
	find cli functions infra internal pkg examples -name node_modules -prune -o -name '*.go' -exec gofmt -w {} +

bench: build ## measure: start-up, a 200-resource deploy, diff, stores, schema
	$(GO) run ./pkg/local/bench -slipway $(BIN)
	$(GO) test -run '^$$' -bench . -benchtime 1s ./pkg/schema/... ./pkg/diff/... ./pkg/graph/... ./pkg/plan/... ./pkg/runlog/... ./pkg/sandbox/...

bench-growth: build ## measure how processor time and memory grow with a stack, up to 10,000 resources
	$(GO) run ./pkg/local/bench -slipway $(BIN) -growth

bench-init: ## measure how long the functions take to start, beside one that does nothing
	$(GO) run ./functions/pack -arch $$($(GO) env GOARCH) -out .cache/bench-init $(FUNCTIONS)
	$(GO) run ./pkg/emulators/bridge/bench $(FUNCTIONS:%=.cache/bench-init/%.zip)

bench-peer: build ## measure deploys beside those of cdkd on an emulator, 0 and 100 ms away; CDKD=FILE is cdkd's program
	pkg/emulators/python.sh
	$(GO) run ./pkg/emulators/peer -slipway $(BIN) -cdkd '$(CDKD)' -rounds $(ROUNDS)

bench-waves: ## measure deploys against the ideal schedule of what AWS takes, 4 minutes a round; ROUNDS=N; TYPICAL=1 against their rehearsals
	$(GO) run ./pkg/local/bench/waves -rounds $(ROUNDS) $(if $(TYPICAL),-typical)

lambdas: ## build the functions' arm64 zips under dist/
	$(GO) run ./functions/pack -arch $(LAMBDA_ARCH) -out dist $(FUNCTIONS)

synth: lambdas ## synthesize the control plane's own app into infra/cdk.out
	rm -rf infra/cdk.out
	cd infra && CDK_OUTDIR=cdk.out $(GO) run -ldflags '$(LDFLAGS)' .

test-emulators: ## run the suites against AWS emulators in a Python venv; SAM validates the control plane's template
	pkg/emulators/run.sh
	sh infra/validate.sh

.PHONY: test-interop
test-interop: ## work beside cdkd on an emulator, and move stacks from and to its CloudFormation; CDKD=FILE is cdkd's program
	@test -f '$(CDKD)' || { echo "CDKD=FILE must name cdkd's program" >&2; exit 1; }
	CDKD='$(CDKD)' SLIPWAY_KILL_SEED=$(SEED) PACKAGES=./pkg/emulators/interop GO_TEST_ARGS=-v pkg/emulators/run.sh ministack

test-apps: ## compare six CDK apps with cdk synth, and deploy them with --local, --direct and an emulated control plane
	examples/apps/install.sh
	SLIPWAY_TEST_APPS=$(CURDIR)/examples/apps PACKAGES=./pkg/emulators/endtoend GO_TEST_ARGS='-v -run TestApps/$(APP)' pkg/emulators/run.sh ministack

test-packages: TARGETS = linux_$(shell $(GO) env GOARCH)
test-packages: packages ## deploy and bootstrap from each package for this machine; needs dpkg-deb and bsdtar
	SLIPWAY_TEST_PACKAGES=$(CURDIR)/dist/packages PACKAGES=./pkg/emulators/endtoend GO_TEST_ARGS='-v -run TestAPackage' pkg/emulators/run.sh ministack

CONSOLE := internal/console/web
.PHONY: lint-console test-console bench-console screenshots .cache/standin
lint: lint-console

$(CONSOLE)/node_modules: $(CONSOLE)/package-lock.json
	cd $(CONSOLE) && npm ci --no-audit --no-fund && touch node_modules

.cache/standin:
	$(GO) build -o $@ ./internal/console/standin

lint-console: $(CONSOLE)/node_modules
	cd $(CONSOLE) && npm run --silent lint

test-console: build .cache/standin $(CONSOLE)/node_modules ## drive the console in Chromium, from PATH or CHROMIUM=FILE
	node --test --test-concurrency=1 $(CONSOLE)/test/*.test.js

bench-console: .cache/standin $(CONSOLE)/node_modules ## measure the console in Chromium at 10, 500 and 5,000 resources; ROUNDS=N
	node $(CONSOLE)/test/bench.js $(ROUNDS)

screenshots: test-console ## put the pictures of those tests into the manual; needs pngquant
	for name in timeline dark rollout; do pngquant --force --nofs --strip 64 -o docs/images/console-$$name.png .cache/screenshots/console-$$name.png || exit; done

test-diff-oracle: ## compare replacement verdicts with cloudformation-diff and the registry schemas
	sh pkg/diff/oracle/run.sh

fuzz: ## fuzz everything that parses, FUZZTIME each (60s)
	sh .ci/fuzz $(FUZZTIME)

schema: ## regenerate the embedded resource-type index
	pkg/schema/gen/fetch.sh .cache/schema
	$(GO) run ./pkg/schema/gen -from .cache/schema -out pkg/schema/types.bin -permissions pkg/schema/permissions/handlers.bin

models: ## regenerate the API models of the services that direct providers call without a client
	pkg/emulators/python.sh
	pkg/emulators/.venv/bin/python internal/jsonapi/cut.py

json-schemas: ## regenerate the JSON Schemas of documents and files in cli/schemas
	UPDATE_SCHEMAS=1 $(GO) test -count=1 -run '^TestJSONSchemas$$' ./cli/command
	UPDATE_SCHEMAS=1 $(GO) test -count=1 -run '^TestJSONSchemas$$' ./pkg/admission ./pkg/state ./pkg/synth ./internal/rollouts/order

clean: ## remove what the build made
	rm -rf bin dist .cache/demo infra/cdk.out
