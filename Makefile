# make run: a stretched cluster in one process. make test: the tests, in minutes. make help: the rest.
GO       ?= go
# Releases are tagged v1.2.3. Other builds sort after the last release and before the next, by the time of their commit.
VERSION  ?= $(shell git log -1 --format=v0.8.0+%ct.%h --abbrev=12)
FUZZTIME ?= 10s
SPEC     ?= examples/lab/stretched.yaml
MODULE    = github.com/quorumwatch/quorumwatch
# Programs, lint and tests compile with the same flags, so that they share one build of each package.
SAME      = CGO_ENABLED=0 GOFLAGS="$$($(GO) env GOFLAGS) -trimpath -gcflags=all=-dwarf=false"
BUILD     = $(SAME) $(GO) build -ldflags '-s -w -X main.version=$(VERSION) $(LINK)'
# The manual, and every file that it links to. The Debian package installs them in DOC, and the hints of its program name that place.
MANUAL    = $(filter-out dist/%,$(wildcard *.md */DESIGN.md */*/DESIGN.md */*/*/DESIGN.md)) docs examples
DOC       = /usr/share/doc/quorumwatch
PACKAGED  = -X $(MODULE)/internal/manual.root=$(DOC)
ARCH     ?= $(shell $(GO) env GOARCH)
export SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct)
# The licenses of what is linked into the programs.
NOTICES   = $(GO) list -deps -f '{{with .Module}}{{if .Version}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/quorumwatch ./cmd/quorumlab | sort -u | \
              while read -r path version dir; do printf '%s %s\n\n' "$$path" "$$version"; cat "$$dir"/LICENSE* "$$dir"/NOTICE* 2>/dev/null || true; echo; done
NFPM      = $(SAME) $(GO) tool -modfile=.ci/nfpm.mod nfpm
# Compilers and simulations make much garbage, so they run faster with a larger heap.
ROOMY     = GOGC=400
# internal/testing/runner/plan.go says which packages each target tests, and how. Tests choose their tier: go doc ./internal/testing/tier.
TEST      = $(ROOMY) $(SAME) $(GO) run ./internal/testing/runner
help: ## list the targets
	@sed -n 's/^\([a-z-]*\):.*## /\1\t/p' $(MAKEFILE_LIST) | expand -t 13
build: ## bin/quorumwatch and bin/quorumlab
	@mkdir -p bin
	$(BUILD) -o bin/ ./cmd/quorumwatch ./cmd/quorumlab
run: ## a five-node stretched cluster in one process: no root, no Corosync; http://127.0.0.1:8412
	@echo 'Compiling quorumwatch. The first time, this downloads its libraries and takes a few minutes.'
	@$(BUILD) -o bin/ ./cmd/quorumwatch
	bin/quorumwatch demo
lab: not-on-a-node build ## five real Corosync nodes with a degraded link, in network namespaces (root; SPEC=...)
	bin/quorumlab up $(SPEC)
test: deps ## the quick tests (-short), and a real Corosync where root and apt allow it: minutes
	@$(TEST) test
long: deps ## after make test, what that has left out: named cases, stored files, and one cut on real Corosync
	@$(TEST) long
gate: lint test long ## what every change has to pass
nightly: deps ## series, the scorecard, real courses, the race detector and fuzzing: about two hours (PART=agents, packages, pure, scorecard, seeds, race, fuzz, daemons, courses, compatibility or ./probe/...)
	@NIGHTLY=$${NIGHTLY:-on} $(TEST) nightly $(PART)
full: deps ## before a release or after a change of a model: the night with whole series, the calibrations, the battery of Corosync settings and a machine in QEMU; many hours (PART= as above, battery or machine)
	@$(if $(if $(PART),$(filter %machine %...,$(PART)),all),.ci/deps qemu-system-x86 mmdebstrap genext2fs debian-archive-keyring)
	@NIGHTLY=$${NIGHTLY:-full} $(TEST) full $(PART)
race: not-on-a-node ## all quick tests with the race detector, in random order (part of nightly; needs gcc)
	@$(TEST) race
scorecard: not-on-a-node ## what people are told about generated faults, beside the stored rates (KIND=faults, outage, worsening or some kinds; SEED=, CASES=; CASE=17: one story; STORE=1: keep these results)
	@mkdir -p bin
	@$(SAME) $(GO) build -o bin/scorecard ./internal/testing/scorecard/run
	bin/scorecard $(FLAGS) $(if $(CASE),-case $(CASE),-cases $(or $(CASES),0) -seed $(or $(SEED),1) -kind '$(KIND)' $(if $(STORE),-store) -j $$(nproc) -dir bin/scorecard-$$(sha256sum bin/scorecard | cut -c1-8))
playback: not-on-a-node ## play a user's file to this build, beside what was recorded (FILE=wrong.json; FLAGS='-texts -seed 2 -receiver 2')
	@$(SAME) $(GO) run ./internal/testing/playback/run $(FLAGS) '$(FILE)'
deps: ## install what the tests need (root, apt), or print what will be skipped
	@.ci/deps
not-on-a-node:
	@.ci/not-on-a-node
lint: ## gofmt, vet, go fix, staticcheck, go.mod
	@test -z "$$(gofmt -l .)" || { gofmt -l . ; echo 'not formatted: gofmt -w .' >&2; exit 1; }
	$(ROOMY) $(SAME) $(GO) vet -tags byhand ./...
	$(ROOMY) $(SAME) $(GO) fix -diff ./...
	$(ROOMY) $(SAME) $(GO) tool staticcheck -tags byhand ./...
	$(GO) mod tidy -diff
vulncheck: ## known vulnerabilities in the libraries and in Go that the programs can reach (needs the internet)
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./cmd/...
compat: not-on-a-node ## compare the working tree with the last release, and open the files of every release (root)
	@NIGHTLY=on $(TEST) -count=1 -timeout 20m ./internal/testing/compat
add-release: not-on-a-node ## record the last commit as a release that later commits must stay compatible with (root; NAME=v1.2.3)
	$(GO) test -tags byhand -count=1 -timeout 20m -run TestAddRelease ./internal/testing/compat -add '$(or $(NAME),$(error name the release: NAME=v1.2.3))'
fuzz: not-on-a-node ## every fuzz target for FUZZTIME (10s); with TURNS=3, today's third of them
	@$(SAME) GO=$(GO) .ci/fuzz $(FUZZTIME) $(TURNS)
bench: not-on-a-node ## all benchmarks
	$(GO) test -run '^$$' -bench . -benchmem ./...
compare: ## CPU time per probe of the agent, fping, irtt and smokeping_prober, at the same rate
	@.ci/deps fping irtt prometheus-smokeping-prober
	@.ci/compare
deb: LINK = $(PACKAGED)
deb: build ## Debian packages of quorumwatch and quorumlab in dist/release (ARCH=arm64, VERSION=v1.2.3)
	GOOS=linux GOARCH=$(ARCH) $(BUILD) -o dist/linux_$(ARCH)/ ./cmd/quorumwatch ./cmd/quorumlab
	@rm -rf dist/share && mkdir -p dist/release && bin/quorumwatch man dist/share/quorumwatch/man/man8 && gzip -9nr dist/share
	@mkdir -p dist/share/quorumwatch/doc/quorumwatch && cp -r --parents $(MANUAL) dist/share/quorumwatch/doc/quorumwatch
	@set -e; for p in quorumwatch quorumlab; do \
	  mkdir -p dist/share/$$p/doc/$$p dist/share/$$p/bash-completion/completions dist/share/$$p/zsh/vendor-completions dist/share/$$p/fish/vendor_completions.d; \
	  bin/$$p completion bash > dist/share/$$p/bash-completion/completions/$$p; \
	  bin/$$p completion zsh > dist/share/$$p/zsh/vendor-completions/_$$p; \
	  bin/$$p completion fish > dist/share/$$p/fish/vendor_completions.d/$$p.fish; \
	  sed "s/@PACKAGE@/$$p/; s/@VERSION@/$$(echo $(VERSION) | sed 's/^v//; s/-/~/')/; s/@DATE@/$$(date -uR -d @$(SOURCE_DATE_EPOCH))/" cmd/quorumwatch/debian/changelog.in | \
	    gzip -9n > dist/share/$$p/doc/$$p/changelog.gz; \
	  $(NOTICES) | gzip -9n > dist/share/$$p/doc/$$p/notices.gz; \
	  chmod -R u=rwX,go=rX dist/share; find dist/share -exec touch -d @$(SOURCE_DATE_EPOCH) {} +; \
	  ARCH=$(ARCH) VERSION=$(VERSION) $(NFPM) package -p deb -f cmd/$$p/debian/nfpm.yaml -t dist/release; done
install: deb ## install that package of quorumwatch on this machine (root, Debian or Proxmox VE)
	apt-get install -y --reinstall --allow-downgrades "$$(ls -t $(CURDIR)/dist/release/quorumwatch_*_$(ARCH).deb | head -n 1)"
picture: build ## docs/pictures/healthy.png and page.png: the web page of the demo when it is safe, and while a site is cut off (chromium)
	@bin/quorumwatch demo --room --plain --listen 127.0.0.1:8499 >/dev/null & demo=$$!; sleep 15; \
	  chromium --headless --no-sandbox --disable-gpu --hide-scrollbars --window-size=1200,800 --virtual-time-budget=500 --screenshot=docs/pictures/healthy.png http://127.0.0.1:8499/; \
	  kill $$demo; wait
	@bin/quorumwatch demo --plain --listen 127.0.0.1:8499 >/dev/null & demo=$$!; sleep 133; \
	  chromium --headless --no-sandbox --disable-gpu --hide-scrollbars --window-size=1200,1160 --virtual-time-budget=500 --screenshot=docs/pictures/page.png http://127.0.0.1:8499/; \
	  kill $$demo
release: ## what a release publishes, in dist/release: Debian packages, archives for Linux, macOS and Windows, checksums; with SIGNING_KEY=FILE, signatures and an apt repository
	rm -rf dist
	$(MAKE) deb ARCH=amd64
	$(MAKE) deb ARCH=arm64
	@set -e; $(NOTICES) > dist/NOTICES; for p in linux_amd64 linux_arm64 darwin_amd64 darwin_arm64 windows_amd64; do \
	  GOOS=$${p%_*} GOARCH=$${p#*_} $(BUILD) -o dist/$$p/ ./cmd/quorumwatch; \
	  cp -r --parents $(MANUAL) LICENSE dist/$$p; cp dist/NOTICES dist/$$p; \
	  tar -c --sort=name --mtime=@$(SOURCE_DATE_EPOCH) --owner=0 --group=0 --numeric-owner --mode=go=rX,u+rw -C dist $$p | gzip -9n > dist/release/quorumwatch_$(VERSION)_$$p.tar.gz; done
	.ci/sign dist/release
clean: ## remove what was built
	rm -rf bin dist
.NOTPARALLEL:
.PHONY: help build run lab test long gate nightly full scorecard playback race deps not-on-a-node lint vulncheck compat add-release fuzz bench compare deb install picture release clean
