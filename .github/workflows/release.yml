# Publishes the container image, the Debian packages and the manual of a version tag, such as v0.1.1.
name: release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

env:
  FRAMELANE_COMMIT: ${{ github.sha }}
  REGISTRY: ${{ vars.REGISTRY || 'ghcr.io' }}

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v4
      - name: Check that Cargo.toml has the tag's version
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - name: Check that kustomization.yaml has the tag's version
        run: |
          grep -qF "newTag: \"${GITHUB_REF_NAME#v}\"" config/deploy/kubernetes/kustomization.yaml

  image:
    needs: version
    strategy:
      matrix:
        arch: [amd64, arm64]
    runs-on: ${{ matrix.arch == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 90
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: make image-test ENGINE=docker
      - uses: docker/login-action@v3
        with:
          registry: ${{ env.REGISTRY }}
          username: ${{ vars.REGISTRY_USER || github.actor }}
          password: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - name: Push the tested image
        run: |
          image=$REGISTRY/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-${{ matrix.arch }}
          docker tag framelane "$image"
          docker push "$image"

  # A package depends on the libraries of the release that it was built on.
  deb:
    needs: version
    strategy:
      matrix:
        arch: [amd64, arm64]
        debian: [bookworm, trixie]
    runs-on: ${{ matrix.arch == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    container: rust:1.100-${{ matrix.debian }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: make deb
      - name: Install the package and render with it
        run: |
          apt-get install -y ./target/debian/*.deb
          framelane --version | grep -F "($FRAMELANE_COMMIT)"
          framelane render docs/examples/title.json -o target/title.mp4
      - run: for file in target/debian/*.deb; do cp "$file" "$(basename "$file" .deb)_${{ matrix.debian }}.deb"; done
      - uses: actions/upload-artifact@v4
        with:
          name: deb-${{ matrix.debian }}-${{ matrix.arch }}
          path: "*.deb"

  # The version's tag and `latest` are set only once every build has passed.
  manifest:
    needs: [image, deb]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      packages: write
    steps:
      - uses: docker/login-action@v3
        with:
          registry: ${{ env.REGISTRY }}
          username: ${{ vars.REGISTRY_USER || github.actor }}
          password: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - name: Push one manifest list for both architectures
        run: |
          image=$REGISTRY/${GITHUB_REPOSITORY,,}
          version=${GITHUB_REF_NAME#v}
          docker buildx imagetools create --tag "$image:$version" --tag "$image:latest" "$image:$version"-{amd64,arm64}

  publish:
    needs: manifest
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: deb-*
          merge-multiple: true
      - run: sha256sum ./*.deb > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes ./*.deb SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}

  # No job depends on this one, so that a repository without GitHub Pages still gets its release.
  docs:
    needs: version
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
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: make docs REPOSITORY="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/upload-pages-artifact@v3
        with:
          path: target/docs
      - id: deploy
        uses: actions/deploy-pages@v4
