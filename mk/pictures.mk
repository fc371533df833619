## Pictures

gallery: build ## builds a static site of example reports in dist/gallery
	rm -rf dist/gallery
	$(GO) run ./sim/internal/tools/gallery bin/wlmsim dist/gallery

picture: gallery ## regenerates the README's charts
	cp dist/gallery/light.svg dist/gallery/dark.svg docs/

screenshot: build ## retakes the manual's pictures; needs Node.js and Chromium
	cd sim/tests/clients/js && npm ci && node screenshot.mjs "$(CURDIR)/bin/wlmsim" "$$(command -v chromium)" "$(CURDIR)/docs/live.png"
	cd sim/tests/clients/js && node strip.mjs "$(CURDIR)/bin/wlmsim" "$$(command -v chromium)" "$(CURDIR)/docs/scenarios.md" "$(CURDIR)/docs/strip.png"
	cd sim/tests/clients/js && node profiles.mjs "$(CURDIR)/bin/wlmsim" "$$(command -v chromium)" "$(CURDIR)/docs/profiles.md" "$(CURDIR)/docs/profiles.png"
