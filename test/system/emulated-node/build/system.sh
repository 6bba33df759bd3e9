#!/bin/bash
# Makes the node's system disk, and what QEMU boots it with.
# Usage: fakeroot system.sh KERNEL PACKAGES ZFS, in an empty folder; the last two are the folders of those stages.
# Leaves system.img, vmlinuz and initrd.
set -euo pipefail
kernel=$1
packages=$2
zfs=$3

mkdir root
tar --extract --numeric-owner --same-permissions --exclude='./dev/*' --file "$packages/node.tar" --directory root

mkdir unpacked
dpkg-deb --extract "$packages/kernel.deb" unpacked
mv "unpacked/boot/vmlinuz-$kernel" vmlinuz
mkdir -p root/usr/lib/modules
mv "unpacked/lib/modules/$kernel" root/usr/lib/modules/
install -D -m 644 -t "root/usr/lib/modules/$kernel/extra" "$zfs"/*.ko
depmod --basedir root "$kernel"

echo ovh2 > root/etc/hostname
echo '127.0.0.1 localhost ovh2' > root/etc/hosts
: > root/etc/resolv.conf
echo 'root:100000:65536' | tee root/etc/subuid > root/etc/subgid
printf 'MaxSessions 100\nLoginGraceTime 600\n' > root/etc/ssh/sshd_config.d/10-tests.conf

# No service starts by itself: each test starts what it needs.
rm -rf root/etc/systemd/system/*.wants root/etc/rc?.d/S*
cat > root/etc/systemd/system/reachable.service <<'END'
[Unit]
Description=The address that QEMU forwards to, and root's key from the kernel's command line
Wants=ssh.service
Before=ssh.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip address add 10.0.2.15/24 dev eth0
ExecStart=ip link set eth0 up
ExecStart=sh -c 'mkdir -p /root/.ssh; grep -oP "root_key=\\K\\S+" /proc/cmdline | sed "s/^/ssh-ed25519 /" > /root/.ssh/authorized_keys'
END
mkdir root/etc/systemd/system/multi-user.target.wants
ln -s ../reachable.service root/etc/systemd/system/multi-user.target.wants/

# Debian's kernel has its disk, network and file system drivers as modules.
mkdir -p early/{bin,dev,modules,root}
cp root/usr/bin/busybox early/bin/
{
  echo '#!/bin/busybox sh'
  modprobe --dirname root --set-version "$kernel" --show-depends --all virtio_pci virtio_blk virtio_net crc32c_generic ext4 |
    awk '$1 == "insmod" && !seen[$2]++ { print $2 }' |
    while read -r module; do
      cp "$module" early/modules/
      echo "/bin/busybox insmod /modules/${module##*/}"
    done
  echo '/bin/busybox mount -t devtmpfs dev /dev'
  echo '/bin/busybox mount -t ext4 /dev/vda /root'
  echo 'exec /bin/busybox switch_root /root /sbin/init'
} > early/init
chmod +x early/init
(cd early && find . | bin/busybox cpio -o -H newc) > initrd

mke2fs -q -t ext4 -d root system.img 12G
rm -rf root unpacked early
