#!/bin/sh
# Writes the image of deploy/Containerfile as an OCI layout, without a container engine: deploy/image.sh DIR
# Load it with: tar -C DIR -c . | docker load
# It needs mmdebstrap, umoci and python3. MIRROR sets the Debian archive. Use snapshot.debian.org for reproducible packages.
set -eu
layout=${1:?pass the output directory}
for tool in mmdebstrap umoci; do
	command -v $tool >/dev/null || { echo "image: $tool is missing: apt-get install mmdebstrap umoci" >&2; exit 1; }
done
# Packages and settings are read from the Containerfile, so that both images stay the same.
said() { sed -n "s/^$1 //p" deploy/Containerfile; }
packages=$(said '.*--no-install-recommends' | sed 's/ \$PACKAGES.*//')
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

mmdebstrap --variant=apt --skip=cleanup/run --include="passwd $packages ${PACKAGES:-}" --aptopt='Acquire::Check-Valid-Until "false"' \
	--dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
	--customize-hook="chroot \"\$1\" useradd $(said ' && useradd' | tr -d '\\')" \
	--customize-hook='chroot "$1" install -d -o flow -g flow -m 700 /var/lib/flow /run/flow' \
	--customize-hook='chroot "$1" git config --system --add safe.directory "*"' \
	--customize-hook='upload bin/node /usr/local/bin/flow-node' --customize-hook='upload bin/flowcli /usr/local/bin/flowcli' \
	--customize-hook='chmod 755 "$1"/usr/local/bin/flow*; rm -f "$1"/etc/hostname "$1"/etc/resolv.conf "$1"/etc/apt/apt.conf.d/99mmdebstrap' \
	"$(said FROM | sed 's/debian://; s/-slim//')" "$work/root.tar" ${MIRROR:+"$MIRROR"}

[ -d "$layout" ] || umoci init --layout "$layout"
umoci new --image "$layout:flow"
umoci raw add-layer --no-history --image "$layout:flow" "$work/root.tar"
umoci config --no-history --image "$layout:flow" --created "$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)" \
	--config.entrypoint flow-node --config.user "$(said USER)" --config.workingdir "$(said WORKDIR)" \
	--config.volume "$(said VOLUME)" --config.stopsignal "$(said STOPSIGNAL)" \
	$(printf -- '--config.env %s ' PATH=/usr/local/bin:/usr/bin:/bin $(said ENV)) $(printf -- '--config.exposedports %s/tcp ' $(said EXPOSE))
umoci gc --layout "$layout"
python3 deploy/docker_manifest.py "$layout" flow
echo "oci:$layout:flow"
