#!/bin/bash
# Runs in the machine, once: makes the two pools as Proxmox's installer does, and the template of containers.
# The second disk of the machine is the archive of a container's system.
set -euo pipefail

modprobe zfs
udevadm settle
disk=/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK
options=(-o ashift=12 -O compression=on -O relatime=on)
zpool create "${options[@]}" rpool mirror "${disk}_RPOOL0001" "${disk}_RPOOL0002"
zpool create "${options[@]}" tank "${disk}_TANK00001"
zfs create rpool/data

zfs create -o acltype=posixacl -o xattr=sa rpool/template
chown 100000:100000 /rpool/template
lxc-usernsexec -m b:0:100000:65536 -- tar --extract --numeric-owner --exclude='./dev/*' --directory /rpool/template < /dev/vdb
: > /rpool/template/etc/resolv.conf
zfs snapshot rpool/template@clean
zfs set canmount=off rpool/template

zpool export -a
sync
