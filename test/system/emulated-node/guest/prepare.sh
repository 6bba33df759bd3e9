#!/bin/bash
# Runs in the machine after each boot: brings up the pools, and what the node program reads of Proxmox.
set -euo pipefail

modprobe zfs
udevadm settle
zpool import -a -d /dev/disk/by-id

ip link add vmbr0 up type bridge
ip address add 10.10.0.1/24 dev vmbr0

mkdir -p /etc/pve/nodes/ovh{1,2,3}/{lxc,qemu-server}
ln -sfn nodes/ovh2 /etc/pve/local
ln -sf nodes/ovh2/lxc nodes/ovh2/qemu-server /etc/pve/
cat > /etc/pve/storage.cfg <<'END'
dir: local
	path /var/lib/vz
	content iso,vztmpl,backup

zfspool: local-zfs
	pool rpool/data
	sparse
	content images,rootdir

zfspool: tank
	pool tank
	content images,rootdir
	mountpoint /tank
END
mkdir -p /var/lib/vz
