# Publishes the container image, the Debian packages and the manual of a version tag, such as v0.1.0.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag is the version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: make image-test ENGINE=docker
      - uses: docker/login-action@v3
        with:
          registry: ${{ vars.REGISTRY || 'ghcr.io' }}
          username: ${{ github.actor }}
          password: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - name: Push the tested image
        env:
          REGISTRY: ${{ vars.REGISTRY || 'ghcr.io' }}
        run: |
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            docker tag framelane "$REGISTRY/${GITHUB_REPOSITORY,,}:$tag"
            docker push "$REGISTRY/${GITHUB_REPOSITORY,,}:$tag"
          done

  # A package depends on the libraries of the release that it was built on.
  deb:
    strategy:
      matrix:
        debian: [bookworm, trixie]
    runs-on: ubuntu-24.04
    container: rust:1.95-${{ matrix.debian }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: make deb
      - run: for file in target/debian/*.deb; do cp "$file" "$(basename "$file" .deb)_${{ matrix.debian }}.deb"; done
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.debian }}
          path: "*.deb"

  publish:
    needs: [image, deb]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: "{bookworm,trixie}"
          merge-multiple: true
      - run: sha256sum ./*.deb > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes ./*.deb SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}

  # Independent of the other jobs, so that a repository without GitHub Pages still gets its release.
  docs:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    concurrency: pages
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/checkout@v4
      - name: Check that the tag is the version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: rustup toolchain install 1.95 --profile minimal && rustup default 1.95
      - run: make docs REPOSITORY="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/docs
      - id: deploy
        uses: actions/deploy-pages@v4
