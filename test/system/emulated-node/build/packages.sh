#!/bin/bash
# Installs Debian twice, for the node and for its containers, and fetches the kernel.
# Usage: packages.sh KERNEL SOURCES, in an empty folder, with APT_CONFIG naming the private sources.
# Leaves node.tar, container.tar and kernel.deb.
set -euo pipefail
kernel=$1
sources=$2

apt-get download "linux-image-$kernel"
mv linux-image-*.deb kernel.deb
unset APT_CONFIG

both=(acl attr curl dbus iproute2 libcap2-bin nginx-light openssh-client openssh-server openssl passwd procps sudo
  systemd-sysv)
node=(btrfs-progs busybox-static chrony corosync corosync-qdevice corosync-qnetd e2fsprogs gdisk iputils-ping kmod
  libatomic1 lvm2 lxc lzop multipath-tools nfs-kernel-server nftables open-iscsi openvpn openvswitch-switch parted perl
  psmisc qemu-guest-agent smartmontools tgt thin-provisioning-tools udev uidmap wireguard-tools zfs-zed zfsutils-linux
  zstd)

install() {
  local archive=$1
  shift
  mmdebstrap --variant=apt --include="$*" \
    --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    bookworm "$archive" - < "$sources"
}
install node.tar "${both[@]}" "${node[@]}"
install container.tar "${both[@]}" qemu-guest-agent
