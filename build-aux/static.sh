#!/usr/bin/env bash
# SPDX-License-Identifier: MIT
# build-aux/static.sh amd64|arm64|armhf DIRECTORY
#
# Links actord and actorctl statically, and writes their archive into the directory. ./release runs this as root in a new
# Debian 13 for x86-64. It installs packages and changes apt's sources, so run it only in such a disposable system.
# The libraries' sources and all builds stay in build/static-ARCHITECTURE, and a second run compiles only what has changed.
set -euo pipefail

declare -A triplets=([amd64]=x86_64-linux-gnu [arm64]=aarch64-linux-gnu [armhf]=arm-linux-gnueabihf)
usage='usage: build-aux/static.sh amd64|arm64|armhf DIRECTORY'
architecture=${1:?$usage}
triplet=${triplets[$architecture]:?$usage}
output=$(realpath "${2:?$usage}")
cd "$(dirname "$0")/.."
source=$PWD work=$PWD/build/static-$architecture
prefix=$work/prefix
version=$(sed -n 's/^AC_INIT(\[asyncactor\], \[\(.*\)\])/\1/p' configure.ac)

# These packages have an archive that needs no other library than those listed here.
packaged=(libc6-dev libconfuse-dev libexpat1-dev libhiredis-dev libjansson-dev libmnl-dev libmsgpack-c-dev libnghttp2-dev
    libpaho-mqtt-dev libsodium-dev libsqlite3-dev libuv1-dev zlib1g-dev)
# Debian has no archive of libcbor. Those of curl and libmicrohttpd need libraries that have none.
# That of OpenSSL can load the host's modules, and is so large that it would make half of each program.
compiled=(openssl curl libcbor libmicrohttpd)

install_packages() {
    local compiler=g++ # libcbor is in C, but its build asks for C++ too
    [ "$architecture" = amd64 ] || compiler=g++-$triplet
    dpkg --add-architecture "$architecture"
    sed -n 's/^deb /deb-src /p' /etc/apt/sources.list >/etc/apt/sources.list.d/sources.list
    apt-get -q update --error-on=any
    DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-remove --no-install-recommends install autoconf automake cmake dpkg-dev gcc \
        libtool make "$compiler" "pkgconf:$architecture" "${packaged[@]/%/:$architecture}"
}

# --- The libraries ---

by_cmake() {
    cmake -B out -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_INSTALL_PREFIX="$prefix" -DCMAKE_INSTALL_LIBDIR=lib \
        -DCMAKE_BUILD_TYPE=None -DBUILD_SHARED_LIBS=OFF -DBUILD_TESTING=OFF "$@"
    make -s -C out
    make -s -C out install
}

build_openssl() {
    local -A targets=([amd64]=linux-x86_64 [arm64]=linux-aarch64 [armhf]=linux-armv4)
    [ -e Makefile ] || ./Configure "${targets[$architecture]}" --prefix="$prefix" --libdir=lib --openssldir=/etc/ssl \
        no-{shared,dso,module,engine,autoload-config} no-{apps,docs,tests,legacy,comp,dtls,quic,cmp,cms,ct,srp,ts}
    make -s install_dev
}

# The programs choose the certificate authorities at run time (src/base/os/standalone.h).
build_curl() {
    by_cmake -DBUILD_CURL_EXE=OFF -DBUILD_EXAMPLES=OFF -DBUILD_LIBCURL_DOCS=OFF -DBUILD_MISC_DOCS=OFF -DHTTP_ONLY=ON \
        -DOPENSSL_ROOT_DIR="$prefix" -DCURL_DISABLE_OPENSSL_AUTO_LOAD_CONFIG=ON -DCURL_CA_BUNDLE=none -DCURL_CA_PATH=none \
        -DCURL_USE_LIBPSL=OFF -DCURL_ZLIB=OFF -DCURL_ZSTD=OFF
}

build_libcbor() { by_cmake -DWITH_EXAMPLES=OFF -DSANITIZE=OFF; }

build_libmicrohttpd() {
    [ -e Makefile ] || ./configure -q --build=x86_64-linux-gnu --host="$triplet" --prefix="$prefix" --disable-shared \
        --disable-https --disable-curl --disable-doc --disable-examples --disable-tools
    make -s install
}

# build_library SOURCE-PACKAGE: with Debian's patches, which include its security updates.
build_library() (
    mkdir -p "$work/$1"
    cd "$work/$1"
    if [ ! -d source ]; then
        apt-get -q source --only-source --download-only "$1"
        dpkg-source --extract ./*.dsc source
    fi
    cd source
    "build_$1"
)

# --- The programs ---

build_programs() (
    local mode=-static-pie
    [ "$architecture" != armhf ] || mode=-static # glibc has no position-independent start-up code there
    [ -e configure ] || autoreconf --install
    mkdir -p "$work/programs"
    cd "$work/programs"
    # The products of libtool would name shared libraries.
    rm -f "$prefix"/lib/*.la
    [ -e Makefile ] || "$source/configure" -q --build=x86_64-linux-gnu --host="$triplet" --enable-standalone --disable-shared \
        --without-sim --without-check CFLAGS="$CFLAGS -O2" PKG_CONFIG="$triplet-pkg-config --static" \
        CURL_CFLAGS="-I$prefix/include" CURL_LIBS="-L$prefix/lib -lcurl -lnghttp2 $("$triplet-pkg-config" --static --libs openssl)"

    # The linker lists the files that it reads. -B prefers the C library of the target's own package, which gets security
    # updates, to the copy that comes with a cross compiler.
    rm -f actord actorctl
    make -s actord actorctl LDFLAGS="$LDFLAGS -Wc,$mode,-B/usr/lib/$triplet -s -Wl,--gc-sections,--dependency-file=\$@.inputs"
)

# --- The licences ---

# The installed packages of which the programs contain a file.
linked_packages() {
    grep -ohE '^/(usr/)?lib/.*\.[ao]:' "$work"/programs/*.inputs | tr -d : | xargs realpath | sort -u | xargs dpkg-query --search |
        sed 's/: .*//' | sort -u
}

# Prints a line for each library: its source package, the version of that, and the file with its copyright.
libraries() {
    local name
    # shellcheck disable=SC2016 # fields of dpkg
    linked_packages | xargs dpkg-query --show --showformat '${source:Package} ${source:Version} /usr/share/doc/${Package}/copyright\n'
    for name in "${compiled[@]}"; do
        echo "$name $(dpkg-parsechangelog -l "$work/$name/source/debian/changelog" -S Version) $work/$name/source/debian/copyright"
    done
}

section() { printf '\n======== %s ========\n\n' "$1" && cat "$2"; }

write_licences() {
    local name release file
    libraries | sort -u -k 1,1 >"$work/libraries"
    cat <<END
actord and actorctl $version for $architecture contain these libraries. The names and versions are those of the source
packages of Debian $(cat /etc/debian_version), which https://snapshot.debian.org/ keeps:

$(awk '{ printf "    %-20s %s\n", $1, $2 }' "$work/libraries")

Some of them, such as glibc, libmicrohttpd and libmnl, are under the LGPL, so you may link the programs with your own
versions. The source of the programs is asyncactor-$version.tar.gz, of the same release as this archive.
Whoever passes this archive on must also offer the sources of these libraries.

To build both files again, run "sudo ./release static-$architecture" in a clone on an x86-64 Debian host. To change a
library, run "build-aux/static.sh $architecture ." in the source, as root in a disposable Debian 13. Then edit the library
in build/static-$architecture/NAME/source, or install your own package of it, and run that command again.
END
    section actord "$source/LICENSE"
    while read -r name release file; do
        section "$name $release" "$file"
    done <"$work/libraries"
    # Debian's copyright files only refer to the common licences.
    for file in /usr/share/common-licenses/*; do
        [ -L "$file" ] || section "$file" "$file"
    done
}

install_packages
export CC=$triplet-gcc CXX=$triplet-g++ PKG_CONFIG=$triplet-pkg-config PKG_CONFIG_PATH=$prefix/lib/pkgconfig CONFIG_SHELL=/bin/sh
export CFLAGS="-Os -fPIE -fstack-protector-strong -D_FORTIFY_SOURCE=2 -ffunction-sections -fdata-sections -ffile-prefix-map=$source=."
export LDFLAGS="-L$prefix/lib -Wl,-z,relro,-z,now"
MAKEFLAGS=-j$(nproc)
export MAKEFLAGS
for library in "${compiled[@]}"; do
    build_library "$library"
done
build_programs
write_licences >"$work/programs/actord-licenses.txt"

# The archive has no entry for its folder, whose owner and mode would replace those of the folder that it is unpacked into.
tar -c -I 'gzip -9' -f "$output/actord-$version-linux-$architecture.tar.gz" -C "$work/programs" \
    --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX actord actorctl actord-licenses.txt
