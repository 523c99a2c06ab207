#!/bin/sh
# layer.sh DIRECTORY NUMBER: generates an image layer of 500 MB in 20,000 files, unless DIRECTORY has it.
set -eu
[ ! -e "$1/complete" ] || exit 0
rm -rf "$1"
mkdir "$1"
cd "$1"
node "${0%/*}/contents/main.ts" packages "opt/packages-$2" 20000 500 "$2"
tar --remove-files -cf layer.tar opt
sha256sum layer.tar >checksums
gzip layer.tar
sha256sum layer.tar.gz >>checksums
touch complete
