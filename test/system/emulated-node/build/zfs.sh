#!/bin/bash
# Compiles ZFS for Debian's kernel, which Debian may only ship as source. The packages are unpacked, never installed.
# Usage: zfs.sh KERNEL, in an empty folder, with APT_CONFIG naming the private sources. Leaves spl.ko and zfs.ko.
set -euo pipefail
kernel=$1

mkdir work
cd work
apt-get download zfs-dkms "linux-headers-$kernel" "linux-headers-${kernel%-amd64}-common" "linux-kbuild-${kernel%.*}"
for package in *.deb; do dpkg-deb --extract "$package" .; done

# The headers expect to lie in /usr/src.
headers=$PWD/usr/src/linux-headers-$kernel
common=$PWD/usr/src/linux-headers-${kernel%-amd64}-common
echo "include $common/Makefile" > "$headers/Makefile"

# Little optimisation and no debug information: compiling takes longer than all that the tests ask of ZFS.
sed -i '/^CONFIG_DEBUG_INFO/d' "$headers/include/config/auto.conf"
export KCFLAGS='-O1 -g0'
cd usr/src/zfs-*
./configure --with-config=kernel --with-linux="$common" --with-linux-obj="$headers"
make -C module -j "$(nproc)"

cp module/spl.ko module/zfs.ko ../../../..
cd ../../../..
rm -rf work
