# Every command a developer types. `make help` lists them.

SHELL := /bin/bash
.DEFAULT_GOAL := help
.PHONY: stack-test image-test speech deb clients docs pictures golden-diff regenerate help setup setup-test demo cluster quick test test-long long-tests test-time-bounds test-arm64 test-rust test-browser test-schema lint check notices fix bench former acceptance chaos simulation mutants fleet corpus fuzz layers sizes clean-demo

# Every release build selects the whole workspace, so that all resolve the same features and share their artifacts.
# The build cache's wrapper is for test builds: it turns debug assertions on and MIR optimisations off.
CARGO_RELEASE := RUSTC_WORKSPACE_WRAPPER= cargo
# `make bench PROFILE=dist` and `make chaos PROFILE=dist` run what is published.
PROFILE := release
deb stack-test: PROFILE := dist
RELEASE = $(CARGO_RELEASE) build --profile $(PROFILE) --locked --workspace --bin framelane
TARGET := $(or $(CARGO_TARGET_DIR),target)
BIN = $(TARGET)/$(PROFILE)
# The release from which the nightly tests upgrade.
LAST_RELEASE ?= 6d9c0a9d752099028096367123812bc6e75198fb

help: ## list the targets
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z0-9-]+):.*## (.*)/\1\t\2/' | expand -t 14

setup: ## install missing native packages (Debian, Ubuntu) and font families
	@.ci/setup

setup-test:
	@.ci/setup test

CONSOLE_TOOLS := src/console/node_modules/.package-lock.json
$(CONSOLE_TOOLS): src/console/package-lock.json | setup-test
	cd src/console && npm ci --ignore-scripts --no-audit --no-fund

deb: export FRAMELANE_REQUIRE_CONSOLE := 1
# The commit that `framelane --version` prints. A source archive has none.
deb image-test: export FRAMELANE_COMMIT ?= $(if $(wildcard .git),$(shell git describe --always --dirty --abbrev=8 --exclude '*'))

demo: ## build, and render docs/examples/demo.json to demo.mp4
	@begun=$$(date +%s) && .ci/setup && installed=$$(date +%s) && \
	$(RELEASE) && \
	built=$$(date +%s) && \
	"$(BIN)/framelane" render docs/examples/demo.json -o demo.mp4 && \
	ended=$$(date +%s) && \
	echo "demo.mp4 is ready: packages $$((installed - begun)) s, build $$((built - installed)) s, render $$((ended - built)) s, all $$((ended - begun)) s"

speech: ## also build the speech engine, framelane-speech, and install what voices and faces need
	@.ci/setup speech
	$(RELEASE) --bin framelane-speech

deb: ## build a Debian package in target/debian (PROFILE=release: reuse the less optimised build of `make demo`)
	@.ci/setup deb
	$(RELEASE) --bin framelane-speech
	@PROFILE=$(PROFILE) .ci/deb

stack-test: deb ## as root, test the package under systemd, with nginx, Caddy, Prometheus and n8n (FORMER=earlier .deb, ONLY=test_n8n)
	@.ci/setup stack
	$(RELEASE) --bin s3
	@tests/stack/run "$$(ls -t "$(TARGET)"/debian/*.deb | head -1)" "$(BIN)/s3" $(ONLY)

image-test: ## build and test the container image and the Compose file (ENGINE=docker; BOOTSTRAP=1: without a registry)
	@.ci/setup image
	@.ci/image-test

clients: setup-test ## generate TypeScript and Python clients from the OpenAPI document, and render with each
	$(RELEASE)
	@.ci/clients "$(BIN)/framelane"

cluster: ## run a local cluster with S3 and show failover (KEEP=1: leave it running)
	@.ci/setup
	@$(RELEASE) --bin cluster
	@"$(BIN)/cluster" --binary "$(BIN)/framelane" --out demo.mp4 $(if $(KEEP),--keep)

clean-demo: ## remove demo.mp4
	@rm -f demo.mp4

REQUIRE := FRAMELANE_REQUIRE_GPU=1 FRAMELANE_REQUIRE_YTDLP=1
TEST := $(REQUIRE) cargo test --workspace --locked --no-fail-fast
# Every test that may draw a golden, apart from the catalogue's.
GOLDENS = $(TEST) --test main -- --skip random:: --skip shortcuts:: --skip designs:: --skip measuring:: --skip worker:: --skip ffmpeg_cache::
# For the unit tests of single crates. Cargo unifies features over the selected packages. These two enable those of the
# whole workspace, and have no library, so `--lib` builds nothing for them.
export WORKSPACE_FEATURES := --package=fleet --package=framelane-speech --features=actors/testkit,tokio/test-util

quick: setup-test ## the unit tests of the crates that differ from upstream (BASE=commit)
	@$(REQUIRE) .ci/seeded $@ 1 .ci/quick

test-rust:
	$(TEST) -- --skip end_to_end:: $(SKIP:%=--skip %)

# With an example, Cargo resolves the features as for the tests, so only the S3 mock's own file is compiled.
test-browser:
	cargo build --workspace --locked --bin s3 --example ffmpeg-cache
	FRAMELANE_BINARY=$(abspath $(TARGET)/debug/framelane) npm --prefix src/console test

test-schema:
	.ci/schema-check $(TARGET)/debug/framelane 10

# The tests that have a time bound if FRAMELANE_TIME_BOUNDS is set.
test-time-bounds:
	FRAMELANE_TIME_BOUNDS=1 $(TEST) --tests -- --test-threads=1 \
	three_form_one_cluster a_replica_has_what_was_committed \
	end_to_end::{coordinators,render_nodes,slow_sources}:: end_to_end::command_line::serve_stops

# These targets run in the build cache, so that CI and every checkout on this machine reuse each other's builds.
ifneq ($(CURDIR),$(BUILD_CACHE_COPY))
lint test test-long: setup-test
	@.ci/cached $(MAKE) --no-print-directory $@ $(if $(FACES),FACES=$(abspath $(FACES))) $(if $(PEOPLE),PEOPLE=$(abspath $(PEOPLE)))

regenerate: setup-test
	@.ci/cached $(MAKE) --no-print-directory $@ CHECKOUT="$(CURDIR)"
else
REGENERATE_pages = UPDATE_DOCS=1 INSTA_UPDATE=always cargo test --locked $(WORKSPACE_FEATURES) --package=framelane-composition --lib -- pages schema::
REGENERATE_goldens = UPDATE_GOLDEN=1 $(GOLDENS) && UPDATE_GOLDEN=1 $(TEST) --test catalogue -- rules::golden:: && \
	mkdir -p "$(CHECKOUT)/target" && cp -r target/golden "$(CHECKOUT)/target"
# With an example, Cargo resolves the features as for the tests.
REGENERATE_types = cargo build --workspace --locked --bin framelane --example ffmpeg-cache && \
	UPDATE_DOCS=1 FRAMELANE_BINARY=$(abspath $(TARGET)/debug/framelane) npm --prefix src/console test -- schema.spec
regenerate: $(CONSOLE_TOOLS) ## rewrite the generated pages, the hashes of goldens and the API's TypeScript types (ONLY="pages goldens types")
	@before=$$(git write-tree) && \
	$(foreach step,$(or $(ONLY),pages goldens types),$(or $(REGENERATE_$(step)),$(error ONLY=$(step) is not pages, goldens or types)) &&) \
	git add --all && \
	git diff --cached --binary $$before | git -C "$(CHECKOUT)" apply --allow-empty --stat --apply

test: $(CONSOLE_TOOLS) ## everything: units, properties, goldens, media, end to end and in a browser (ONLY="name …", SKIP="name …")
	@$(REQUIRE) .ci/seeded $@ 1 python3 -Bu -X utf8 .ci/test

test-long: ## the large forms of the simulation, the corpus and the property tests, with a new seed, and real faces and people (FACES=directory, PEOPLE=directory)
	@.ci/seeded $@ $$SRANDOM $(MAKE) --no-print-directory long-tests

long-tests: $(CONSOLE_TOOLS)
	@# This also builds framelane-speech, which the speech tests start: `--test end_to_end` alone does not.
	$(MAKE) --no-print-directory -j1 test-rust test-schema
	$(MAKE) --no-print-directory simulation SEEDS=1000
	$(MAKE) --no-print-directory acceptance CLAIMS=corpus
	FRAMELANE_CASES=500 $(TEST) --test main --test media --test end_to_end -- random:: designs:: redaction:: end_to_end::laws:: media::splicing:: media::downloaded:: end_to_end::verdicts::
	FRAMELANE_CASES=100 $(TEST) --test end_to_end -- recordings::jitter
	FRAMELANE_CASES=300 FRAMELANE_FUZZ_SECONDS=600 $(TEST) --test template_memory
	FRAMELANE_CASES=200 $(TEST) --lib -- fetch::hls:: segment::tests::redact:: flex::tests::runs::
	$(TEST) --test api -- --ignored api::batch_archives::
	FRAMELANE_CASES=all FRAMELANE_BINARY=$(abspath $(BIN)/framelane) $(TEST) --test end_to_end -- caches::edits:: --nocapture
	FRAMELANE_CASES=500 FRAMELANE_BINARY=$(abspath $(BIN)/framelane) $(TEST) --test end_to_end -- caches::sequences:: caches::audio_chunks:: gpu_traffic:: --nocapture
	FRAMELANE_CASES=500 $(TEST) --test end_to_end -- speech::voices::rows
	FRAMELANE_CASES=100 FRAMELANE_BINARY=$(abspath $(BIN)/framelane) npm --prefix src/console test -- random reel store ties
	.ci/vulkan
	.ci/setup portraits
	$(TEST) --test end_to_end -- speech::portraits speech::people_footage speech::engine --ignored
	@echo "make test-long: ok"

lint: $(CONSOLE_TOOLS) ## rustfmt, clippy, ruff, mypy, ShellCheck, tsc, ESLint, layers, file sizes, Cargo profiles, links, stale mutants and unreachable tests
	cargo fmt --all --check
	.ci/layers
	.ci/sizes
	.ci/profiles
	.ci/links
	.ci/mutants --check
	.ci/quick --check
	.ci/lint-python
	.ci/lint-shell
	npm --prefix src/console run lint
	.ci/clippy
endif

test-arm64: ## cross-compile for AArch64, and compare it with x86-64 under QEMU (FACES=directory, FRAMELANE_BINARY=x86-64 build)
	@.ci/setup arm64
	$(if $(FRAMELANE_BINARY),,$(RELEASE) --bin framelane-speech)
	.ci/arm64/cargo build --locked --workspace --bin framelane --bin framelane-speech --test main --test catalogue
	.ci/arm64/cargo test --locked -p shaders
	.ci/arm64/cargo test --locked --workspace --test main --test catalogue --no-fail-fast -- \
	golden:: motions:: transitions:: values:: captions:: graphics::
	.ci/arm64/compare "$(or $(FRAMELANE_BINARY),$(BIN)/framelane)"
	@echo "make test-arm64: ok"

check: lint ## everything that can be checked without running the product
	.ci/optional taplo taplo fmt --check
	.ci/optional typos typos
	.ci/deploy
	python3 -B .ci/notices/notices.py --check
	.ci/optional promtool promtool check rules config/monitoring/alerts.yaml
	@# In the build cache, so that the next steps share the checked dependencies.
	.ci/cached cargo clippy -p framelane --no-default-features --locked -- -D warnings
	.ci/cached cargo clippy -p framelane --all-targets --no-default-features --locked -- -D warnings
	.ci/cached env RUSTC_WORKSPACE_WRAPPER= RUSTDOCFLAGS="-D warnings" cargo doc --workspace --no-deps --document-private-items --locked
	.ci/optional cargo-deny cargo deny --all-features check
	.ci/optional cargo-machete cargo machete
	@echo "make check: ok"

notices: $(CONSOLE_TOOLS) ## write docs/third-party-notices.txt after a change of dependencies
	python3 -B .ci/notices/notices.py

fix: ## apply formatting and lint fixes
	cargo fmt --all
	.ci/optional taplo taplo fmt
	.ci/optional typos typos --write-changes
	cargo clippy --workspace --all-targets --fix --allow-dirty --allow-staged

former: ## build an earlier commit, to upgrade from (COMMIT=abc, by default the last release); prints the binary
	@.ci/former $(or $(COMMIT),$(LAST_RELEASE))

acceptance: setup-test ## check the acceptance claims at full size (CLAIMS="crash av-sync", FORMER=binary, FACES=directory)
	$(RELEASE) --bin acceptance --bin history-generator
	@"$(BIN)/acceptance" --binary "$(BIN)/framelane" \
	$(if $(FORMER),--former $(FORMER)) $(if $(FACES),--faces $(FACES)) $(or $(CLAIMS),all)
	$(if $(CLAIMS),,cargo test --workspace --locked --lib --test catalogue -- --ignored)
	$(if $(CLAIMS),,$(MAKE) --no-print-directory test-time-bounds)
	$(if $(CLAIMS),,FULL=1 .ci/schema-check "$(BIN)/framelane")

docs: ## build the manual as a site in target/docs (MODELS=directory, REPOSITORY=URL)
	@.ci/setup docs
	$(RELEASE) --bin framelane-speech
	@python3 -B -X utf8 .ci/site/build.py --binary "$(BIN)/framelane" --target "$(TARGET)" \
	$(if $(MODELS),--models "$(MODELS)") $(if $(REPOSITORY),--repository "$(REPOSITORY)")

pictures: setup-test speech ## regenerate the contact sheets, strips and illustrations in docs/pictures
	.ci/cached env DRAW_GOLDEN=1 $(GOLDENS)
	mkdir -p target && .ci/cached cp -r target/golden "$(CURDIR)/target"
	$(RELEASE) --bin sheets
	"$(BIN)/sheets"
	"$(BIN)/framelane" gallery docs/examples/media/clip.mp4 -o target/gallery
	.ci/strips target/gallery
	"$(BIN)/framelane" preview docs/pictures/layout.json -o docs/pictures/layout.png
	"$(BIN)/framelane" preview docs/pictures/masks.json -o docs/pictures/masks.jpg
	.ci/setup portraits
	"$(BIN)/framelane" models pull faces
	"$(BIN)/framelane" preview docs/pictures/faces.json -o docs/pictures/faces.jpg

golden-diff: setup-test ## render the previous version of changed goldens (NAMES="text_bold")
	@.ci/golden-diff $(NAMES)

bench: ## wall time against ffmpeg and melt (ONLY="lut pip" PAIRS=1; ONLY=audio, batch, blurs, broken-rows, cache, copy, cuts, denoise, designs, elements, everyday, exports, graphics, host, jobs, large-photo, late, layout, morph, people, personal, phones, play, points, preroll, proofs, ranges, redact, repeats, ripple, scale, scale-short, speech, static, templates, threads, untuned, uses, voices, window or words; FIELDS=1: the cost of single fields; FORMER=binary: against that build)
	@.ci/setup bench
	$(RELEASE) $(if $(findstring speech,$(ONLY))$(findstring jobs,$(ONLY))$(findstring voices,$(ONLY))$(findstring templates,$(ONLY))$(findstring phones,$(ONLY)),--bin framelane-speech) $(if $(findstring scale,$(ONLY))$(FORMER),--bin s3)
ifeq ($(ONLY),play)
	@$(MAKE) --no-print-directory $(CONSOLE_TOOLS)
	@BENCH=1 FRAMELANE_BINARY=$(abspath $(BIN)/framelane) npm --prefix src/console test
else
	@python3 -B tests/bench/bench.py --binary "$(BIN)/framelane" \
	--media "$(TARGET)/bench" --only "$(ONLY)" $(if $(PAIRS),--pairs $(PAIRS)) $(if $(FIELDS),--fields) \
	$(if $(FORMER),--former "$(FORMER)")
endif

chaos: setup-test ## inject faults into a loaded cluster (LINE=leader-killed RUNS=n SEED=s FORMER=binary)
	$(RELEASE) --bin chaos
	@"$(BIN)/chaos" --binary "$(BIN)/framelane" $(LINE) $(if $(RUNS),--runs $(RUNS)) $(if $(SEED),--seed $(SEED)) \
	$(if $(FORMER),--former $(FORMER))

simulation: ## three members over a simulated network, disk and clock, with 5000 seeds (SEEDS=n)
	FRAMELANE_SEEDS=$(or $(SEEDS),5000) $(CARGO_RELEASE) test --release -p cluster --lib --locked raft::simulation -- --nocapture

mutants: setup-test ## mutation-test the Raft simulation (SEEDS=n)
	@.ci/mutants $(or $(SEEDS),300)

fleet: setup ## a thousand simulated render nodes take work from three coordinators
	$(RELEASE) --bin fleet
	@"$(BIN)/fleet" --binary "$(BIN)/framelane"

corpus: setup-test ## write the corpus of media files to target/corpus (OUT=dir, ONLY=text)
	$(RELEASE) --bin corpus
	@"$(BIN)/corpus" --out $(or $(OUT),target/corpus) $(if $(ONLY),--only $(ONLY))

fuzz: ## fuzz the parsers, 20 minutes each (TARGETS="mp4 ogg", TIME=60s)
	@.ci/fuzz $(or $(TIME),20m) $(TARGETS)

layers: ## check module dependencies
	@.ci/layers

sizes: ## check the lengths of source files and the total size of assets
	@.ci/sizes
