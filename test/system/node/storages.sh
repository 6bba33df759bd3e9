#!/bin/bash
# storages.sh VMID make|remove
# Gives the stopped container of container.sh three more volumes, a snapshot `before` and vzdump files, and starts it.
# /image and /subvolume lie on btrfs as Proxmox lays them out. /thin is a loop device behind stand-ins for LVM, since CI
# has no device mapper; test/system/emulated-node has the real one.
set -euo pipefail
umask 022
id=$1 store=/var/lib/bascule-test/store group=/dev/bascule-test
root=/var/lib/bascule-test/rpool/subvol-$id-disk-0 images=$store/images/$id
as_container() { lxc-usernsexec -m b:0:100000:65536 -- "$@"; }

rm -rf $group
if [ "$2" = remove ]; then
  lxc-stop -k -n "$id" 2> /dev/null || :
  losetup -nO NAME -j $store/thin-before.raw | xargs -r losetup -d
  exit
fi
# As on Proxmox, the volumes are mounted only where the container is started.
[ "$2" = unshared ] || exec unshare --mount bash "$0" "$id" unshared

mkdir -p "$images" $store/dump $group
install -d -o 100000 -g 100000 $store/original "$root"/{image,subvolume,thin,zfs,etc/vzdump}
image=$images/vm-$id-disk-0 subvolume=$images/subvol-$id-disk-1.subvol
for name in "$image" "$subvolume"; do btrfs -q subvolume create "$name"; done
for file in "$image/disk.raw" $store/thin.raw; do mkfs.ext4 -q -O mmp -E root_owner=100000:100000 "$file" 16M; done
chown 100000:100000 "$subvolume"
mount -o loop "$image/disk.raw" "$root/image"
mount -o loop $store/thin.raw "$root/thin"
mount --bind "$subvolume" "$root/subvolume"
ln -s "$(findmnt -no SOURCE "$root/thin")" "$group/vm-$id-disk-2"

as_container bash -eu <<END
cd $store/original
echo secret > settings; ln settings second-name; ln -s /etc/shadow link; mkfifo queue; echo program > tool
truncate -s 20M holes
chown -hR 33:33 .; chmod 640 settings
setfacl -m u:34:r settings; setfacl -d -m g:34:rx .; setfattr -n user.origin -v upload settings
setcap cap_net_raw=ep tool
for volume in image subvolume thin zfs; do cp -a . $root/\$volume/site; done
cd $root/zfs
echo linked > $'a "\xff\n" link to "b'; ln a* 'z-[link]*\n'; ln -s site way; seq 500000 > large
echo 'hostname: ct' > ../etc/vzdump/pct.conf
END

# A freeze empties the journal. The snapshots are taken after it, so that they ask for recovery.
for volume in image thin; do fsfreeze -f "$root/$volume"; fsfreeze -u "$root/$volume"; done
for name in "$image" "$subvolume"; do btrfs -q subvolume snapshot -r "$name" "$name@before"; done
cp $store/thin.raw $store/thin-before.raw

tar=$store/dump/vzdump-lxc-$id-2026_11_20-02_00_01.tar
as_container tar -c --sort=name --one-file-system --sparse --numeric-owner --acls --xattrs --exclude=lost+found \
  -C "$root" ./etc/vzdump/pct.conf ./zfs ./image ./subvolume ./thin > "$tar"
gzip -1k "$tar"; lzop "$tar"; zstd -q "$tar"

echo 10.00 > $store/percent
install /dev/stdin $store/lvs <<END
#!/bin/sh
echo "  1073741824 \$(cat $store/percent)"
END
install /dev/stdin $store/lvchange <<END
#!/bin/sh -e
case "\$1 \$2" in
'-ay -K') [ -b "\$3" ] || ln -s "\$(losetup -r -f --show $store/thin-before.raw)" "\$3" ;;
-an*) perl -MFcntl -e 'sysopen my \$device, shift, O_EXCL or die "in use\n"' "\$2"; losetup -d "\$2"; rm "\$2" ;;
esac
END

printf '\nbtrfs: store\n\tpath %s\n\nlvmthin: thin\n\tvgname bascule-test\n\tthinpool data\n' $store >> /etc/pve/storage.cfg
volumes="mp0: store:$id/vm-$id-disk-0.raw,mp=/image
mp1: store:$id/subvol-$id-disk-1.subvol,mp=/subvolume
mp2: thin:vm-$id-disk-2,mp=/thin"
printf '%s\n' "$volumes" '[older]' 'snaptime: 1' '[vzdump]' "$volumes" '[half]' "$volumes" 'snapstate: prepare' \
  '[before]' "$volumes" 'snaptime: 1795000000' >> "/etc/pve/lxc/$id.conf"
lxc-start -n "$id"
lxc-wait -n "$id" -s RUNNING -t 20
