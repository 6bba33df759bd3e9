import { machine } from './machine.ts';

/** Snapshots as proxmox-autosnap and Proxmox's replication name them. */
export const DAILY = 'autodaily261224000001';
export const replicated = (vmid: number): string => `__replicate_${vmid}-0_1798224000__`;

export const MIB = 1024 * 1024;

/**
 * Makes a guest one of ovh1 that is replicated to this node: its volumes are sent and received as Proxmox does it,
 * and its config moves. It must be stopped, and have no system.
 */
export async function becomeReplica(vmid: number, datasets: readonly string[]): Promise<void> {
  const snapshot = replicated(vmid);
  await machine.sh(`
    for dataset in ${datasets.join(' ')}; do
      zfs snapshot $dataset@${snapshot}
      zfs send -Rp $dataset@${snapshot} > /root/stream
      zfs destroy -r $dataset
      zfs recv -F $dataset < /root/stream
    done
    mv /etc/pve/lxc/${vmid}.conf /etc/pve/nodes/ovh1/lxc/`);
}

/** Runs `work` with one more pool, which is a storage of the same name, and whose only disk can fail. */
export async function withFragilePool(name: string, work: (suspend: () => Promise<void>) => Promise<void>) {
  const table = `0 ${(256 * MIB) / 512} linear $(losetup -n -O NAME -j /root/${name}.img) 0`;
  await machine.sh(`
    truncate -s 256M /root/${name}.img
    losetup -f /root/${name}.img
    dmsetup create ${name} --table "${table}"
    zpool create ${name} /dev/mapper/${name}
    printf '\\nzfspool: ${name}\\n\\tpool ${name}\\n' >> /etc/pve/storage.cfg`);
  const suspend = async () => {
    // ZFS notices when it next writes, and that write does not return.
    await machine.sh(`zpool sync ${name}; dmsetup wipe_table ${name}`);
    await machine.sh(`zfs set test:write=1 ${name} &> /dev/null &`);
    await machine.until(`grep -x SUSPENDED /proc/spl/kstat/zfs/${name}/state`);
  };
  try {
    await work(suspend);
  } finally {
    await machine.sh(`
      dmsetup reload ${name} --table "${table}"
      dmsetup resume ${name}
      zpool clear ${name}`);
    await machine.until(`zpool destroy ${name}`);
    await machine.sh(`
      dmsetup remove --retry ${name}
      losetup -d $(losetup -n -O NAME -j /root/${name}.img)
      rm /root/${name}.img
      sed -i '/^zfspool: ${name}$/,+1d' /etc/pve/storage.cfg`);
  }
}
