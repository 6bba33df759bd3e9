import { backupServerStorage, installationWorld, siteGuest } from '../../../../adapters/simulator/fleet/spare.ts';
import { DEFAULT_PVE, type WorldSpec } from '../../../../adapters/simulator/index.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';

export interface SiteGuest {
  readonly isVm?: true;
  readonly dataDisk?: 'in backups' | 'left out';
  /** Its disks are on the storage `hdd`. */
  readonly isOnHdd?: true;
  /** Only its own node has its hook script, so it starts on no other. */
  readonly isTiedToNode?: true;
  /** What stands ready for an outage. A cluster has replicas. A spare has a restored copy, or gets a ZFS copy every hour. */
  readonly cover?: 'replica' | 'replica and HA' | 'standby copy' | 'hourly standby' | 'hourly copy';
}

export interface Site {
  readonly is: 'a cluster' | 'a host and its spare';
  /** They get the numbers from 101 on, and run on one node. */
  readonly guests: readonly SiteGuest[];
  /** Its usual storage is LVM-thin, and so nothing is replicated. */
  readonly isOnLvm?: true;
  /** The nodes do not let the bot delete old disks, so that cards give root's lines. */
  readonly onlyRootDeletes?: true;
}

export const HOME = 'pve1';
export const SPARE = 'spare1';
const HOOK_SCRIPT = 'local:snippets/hook.sh';
export const vmidOf = (index: number): number => 101 + index;

function guestSpecOf({ isVm, dataDisk, isOnHdd, isTiedToNode }: SiteGuest, index: number) {
  const backup = `backup=${dataDisk === 'in backups' ? 1 : 0}`;
  const more = isVm ? { key: 'scsi1', options: backup } : { key: 'mp0', options: `mp=/srv,${backup}` };
  return siteGuest(vmidOf(index), `app${index + 1}`, {
    node: HOME,
    kind: isVm ? 'qemu' : 'lxc',
    storage: isOnHdd ? 'hdd' : 'tank',
    moreDisks: dataDisk ? [{ ...more, disk: 8 }] : [],
    config: isTiedToNode ? { hookscript: HOOK_SCRIPT } : {},
  });
}

/** By the name of each cluster. A job backs up all guests of each at 03:00. */
export function worldsOf({ is, guests, isOnLvm }: Site): { off: WorldSpec; spare?: WorldSpec } {
  const installation = (spec: Parameters<typeof installationWorld>[0]): WorldSpec => {
    const world = installationWorld(
      { disks: { id: 'tank', type: isOnLvm ? 'lvmthin' : 'zfspool' }, ...spec },
      DEFAULT_PVE,
    );
    world.storages.push({ id: 'hdd', type: 'zfspool', content: ['images', 'rootdir'], total: 500 * GIB });
    world.storages[0]!.content.push('snippets');
    if (spec.nodes.includes(HOME)) world.templates = [{ volid: HOOK_SCRIPT, size: 400, nodes: [HOME] }];
    return world;
  };
  const specs = guests.map(guestSpecOf);
  if (is === 'a host and its spare')
    return {
      off: installation({ nodes: [HOME], guests: specs, backups: [backupServerStorage()] }),
      spare: installation({ nodes: [SPARE], firstAddress: 15, backups: [backupServerStorage()] }),
    };
  const replicated = specs.filter((_, index) => !isOnLvm && guests[index]?.cover?.startsWith('replica'));
  const managed = replicated.filter((spec) => guests[specs.indexOf(spec)]?.cover === 'replica and HA');
  return {
    off: installation({
      cluster: 'off',
      nodes: [HOME, 'pve2', 'pve3'],
      guests: specs,
      backups: [{ id: 'nas', type: 'nfs', content: ['backup'], shared: true, total: 8000 * GIB }],
      replication: replicated.map(({ vmid }) => ({ id: `${vmid}-0`, target: 'pve2', schedule: '*/15' })),
      ha: managed.map(({ kind, vmid }) => ({ sid: `${kind === 'qemu' ? 'vm' : 'ct'}:${vmid}` })),
    }),
  };
}
