#!/bin/sh
# Builds and installs framelane on Debian 13, as root. The Containerfile runs both steps:
#   build.sh compile          from the repository root, with Rust 1.100 or newer and Node.js 26 or newer: installs both
#                             executables in /usr/local/bin, the standard fonts in /usr/local/share/framelane/fonts and the
#                             licences in /usr/local/share/doc
#   build.sh install [YT_DLP] installs the runtime dependencies and creates the service user; YT_DLP, such as
#                             yt-dlp or yt-dlp==2026.1.1, adds yt-dlp, deno and ffmpeg for importing video pages
set -eu

packages() {
    apt-get update
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$@"
    rm -rf /var/lib/apt/lists/*
}

case ${1:-} in
compile)
    packages g++ make cmake nasm pkg-config ca-certificates \
        libgstreamer1.0-dev libgstreamer-plugins-base1.0-dev libheif-dev
    # npm downloads the standard font families and the dependencies of the console.
    if ! command -v npm >/dev/null || ! node --eval 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)'; then
        echo "build.sh: install Node.js 26 or newer with npm (https://nodejs.org/en/download)" >&2
        exit 1
    fi
    install -d /usr/local/share/framelane/fonts
    .ci/fonts /usr/local/share/framelane/fonts
    FRAMELANE_REQUIRE_CONSOLE=1 cargo build --profile dist --locked --workspace --bin framelane --bin framelane-speech
    install -D -m 644 -t /usr/local/share/doc/framelane LICENSE-* docs/third-party-notices.txt
    install --strip "${CARGO_TARGET_DIR:-target}/dist/framelane" "${CARGO_TARGET_DIR:-target}/dist/framelane-speech" /usr/local/bin/
    ;;
install)
    # curl is for the image's health check, and tini is its init process. NVIDIA's Vulkan driver loads libegl1 and libxext6.
    packages ca-certificates curl tini fonts-noto-cjk mesa-vulkan-drivers libvulkan1 libegl1 libxext6 va-driver-all \
        gstreamer1.0-plugins-base gstreamer1.0-plugins-good gstreamer1.0-plugins-bad \
        gstreamer1.0-plugins-ugly gstreamer1.0-libav libheif1 libheif-plugin-libde265 libespeak-ng1 libonnxruntime1.21
    if [ -n "${2:-}" ]; then
        packages ffmpeg python3-venv
        python3 -m venv /opt/yt-dlp
        # YouTube, Vimeo and other sites need these extras. A requirement that names its own is left unchanged.
        requirement=$(printf %s "$2" | sed -E 's/^yt[-_]dlp *($|[=<>~!@])/yt-dlp[default,deno,curl-cffi]\1/')
        /opt/yt-dlp/bin/pip install --no-cache-dir "$requirement"
        [ ! -x /opt/yt-dlp/bin/deno ] || ln -sf /opt/yt-dlp/bin/deno /usr/local/bin/
        ln -sf /opt/yt-dlp/bin/yt-dlp /usr/local/bin/
    fi
    id framelane >/dev/null 2>&1 ||
        useradd --uid 10001 --no-create-home --home-dir /var/lib/framelane \
            --shell /usr/sbin/nologin framelane
    # GPU devices belong to these groups.
    for group in render video; do
        if getent group $group >/dev/null; then usermod --append --groups $group framelane; fi
    done
    install -d -o framelane -g framelane -m 700 /var/lib/framelane
    ;;
*)
    echo "usage: build.sh compile | install [YT_DLP]" >&2
    exit 2
    ;;
esac
