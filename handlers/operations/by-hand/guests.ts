import type { ByHand, ByHandFacts } from '../../../src/core/by-hand.ts';
import type { GuestType } from '../../../src/core/guests.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { linesToStart } from '../../failover/by-hand.ts';
import { GUEST_TOOL } from '../../guest/type-words.ts';
import type { DiskSize } from '../../options/index.ts';
import { nodeOfGuest, vmidWord, wordOr } from './words.ts';

/** How people change a guest without the bot. `pct`, `qm` and `vzdump` work only on the node that has the guest. */

const onItsNode = (does: string, facts: ByHandFacts, line: string, caution?: string): ByHand => ({
  does,
  on: nodeOfGuest(facts),
  caution,
  lines: [line],
});

export const inProxmox = (does: string, place: string) => (): ByHand => ({ does, inProxmox: place });

const POWER_ORDERS = { start: 'start', shutdown: 'shut down', reboot: 'reboot', stop: 'force stop' } as const;

export const powerByHand =
  (type: GuestType, verb: keyof typeof POWER_ORDERS) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    const caution = verb === 'stop' ? 'Unsaved data is lost.' : undefined;
    return onItsNode(`${POWER_ORDERS[verb]} ${vmid}`, facts, `${GUEST_TOOL[type]} ${verb} ${vmid}`, caution);
  };

export const migrateByHand =
  (type: GuestType) =>
  ({ target }: { readonly target?: string }, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    const flags = type === 'lxc' ? '--restart' : '--online --with-local-disks';
    const line = `${GUEST_TOOL[type]} migrate ${vmid} ${wordOr('NODE', target)} ${flags}`;
    return onItsNode(`move ${vmid}`, facts, line, 'After a failover, a move to the old node deletes the lost changes.');
  };

interface NewSizes {
  readonly cores?: number;
  readonly memory?: number;
  readonly swap?: number;
  readonly disk?: DiskSize;
  readonly volume?: string;
}

export const resizeByHand =
  (type: GuestType) =>
  ({ cores, memory, swap, disk, volume }: NewSizes, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    const settings = Object.entries({ cores, memory, swap }).flatMap(([key, value]) =>
      value === undefined ? [] : `--${key} ${value}`,
    );
    const lines: string[] = [];
    if (settings.length > 0) lines.push(`${GUEST_TOOL[type]} set ${vmid} ${settings.join(' ')}`);
    if (disk) lines.push(growDiskLine(type, vmid, disk, volume));
    if (lines.length === 0) return { does: `resize ${vmid}`, inProxmox: 'under Resources or Hardware of the guest' };
    const caution = disk && 'Proxmox cannot make a disk smaller again.';
    return { does: `resize ${vmid}`, on: nodeOfGuest(facts), caution, lines };
  };

/** The tools take the key of a disk, and not its path inside the guest. */
function growDiskLine(type: GuestType, vmid: string, { mib, more }: DiskSize, volume: string | undefined): string {
  const amount = mib % 1024 === 0 ? `${mib / 1024}G` : `${mib}M`;
  const size = more ? `+${amount}` : amount;
  const key = volume?.startsWith('/') ? undefined : volume;
  if (type === 'qemu') return `qm disk resize ${vmid} ${wordOr('DISK', key)} ${size}`;
  const isRoot = volume === undefined || volume === '/';
  return `pct resize ${vmid} ${isRoot ? 'rootfs' : wordOr('DISK', key)} ${size}`;
}

export const renameByHand =
  (type: GuestType) =>
  ({ hostname }: { readonly hostname?: string }, facts: ByHandFacts): ByHand => {
    const flag = type === 'lxc' ? '--hostname' : '--name';
    const vmid = vmidWord(facts);
    return onItsNode(`rename ${vmid}`, facts, `${GUEST_TOOL[type]} set ${vmid} ${flag} ${wordOr('NAME', hostname)}`);
  };

export function unlockByHand(_options: unknown, facts: ByHandFacts): ByHand {
  const vmid = vmidWord(facts);
  return onItsNode(`unlock ${vmid}`, facts, `pct unlock ${vmid}`, 'Only if no task still uses it.');
}

export const destroyByHand =
  (type: GuestType) =>
  (_options: unknown, facts: ByHandFacts): ByHand => {
    const vmid = vmidWord(facts);
    return onItsNode(
      `destroy ${vmid}`,
      facts,
      `${GUEST_TOOL[type]} destroy ${vmid}`,
      'It deletes the disks, and cannot be undone.',
    );
  };

const SNAPSHOT_DEEDS = {
  snapshot: { order: 'make a snapshot of', caution: undefined },
  delsnapshot: { order: 'delete a snapshot of', caution: 'It cannot be undone.' },
  rollback: { order: 'roll back', caution: 'All that was written since the snapshot is lost.' },
} as const;

export const snapshotByHand =
  (verb: keyof typeof SNAPSHOT_DEEDS) =>
  ({ snapshot }: { readonly snapshot?: string }, facts: ByHandFacts): ByHand => {
    const { order, caution } = SNAPSHOT_DEEDS[verb];
    const vmid = vmidWord(facts);
    const type = facts.guest?.type;
    if (!type) return { does: `${order} the guest`, inProxmox: 'under its Snapshots' };
    const line = `${GUEST_TOOL[type]} ${verb} ${vmid} ${wordOr('NAME', snapshot)}`;
    return onItsNode(`${order} ${vmid}`, facts, line, caution);
  };

/** Without `--storage` vzdump writes to the node's own disk, and without `--remove 0` it prunes older backups. */
export function backupByHand({ storage }: { readonly storage?: string }, facts: ByHandFacts): ByHand {
  const { backupJobs = [], guest } = facts;
  const own = backupJobs.filter((job) => guest && backupJobIncludes(job, guest));
  const ofJob = (own.find(({ enabled }) => enabled) ?? own[0])?.storage;
  const vmid = vmidWord(facts);
  const line = `vzdump ${vmid} --storage ${wordOr('STORAGE', storage ?? ofJob)} --mode snapshot --compress zstd --remove 0`;
  return onItsNode(`back up ${vmid}`, facts, line);
}

export const recoverByHand =
  (type: GuestType) =>
  ({ target }: { readonly target?: string }, { guest, replicationJobs }: ByHandFacts): ByHand | undefined => {
    // Without its jobs the lines would let replication overwrite the newer disks.
    if (!guest?.node || !replicationJobs) return undefined;
    const { vmid, node: from } = guest;
    const own = replicationJobs.filter((job) => job.guest === vmid);
    const enabled = own.filter(({ disabled }) => !disabled);
    const to = target ?? [...enabled, ...own].find((job) => job.target !== from)?.target;
    const steps = linesToStart({ vmid, type, from, to: to ?? 'NODE', jobs: own.map(({ id }) => id) });
    const hasReplica = own.some((job) => job.target === to);
    const needs = hasReplica ? '' : ' It has no replica there, so all its disks must be on shared storage.';
    return {
      does: `start ${vmid} elsewhere`,
      on: to ?? 'another node, whose name replaces NODE',
      caution: `ONLY if you have seen that ${from} is off. If it still runs, ${vmid} runs twice.${needs}`,
      lines: [steps.join(' &&\n')],
    };
  };

/** The disks that a failed node still has are plain folders there. For other versions the plan says what to do. */
export function findLostFilesByHand({ from }: { readonly from?: string }, { guest }: ByHandFacts): ByHand | undefined {
  const [, node] = /^([\w-]+):@?live$/.exec(from ?? '') ?? [];
  if (!guest || node === undefined) return undefined;
  return {
    does: `find the files of ${guest.vmid} that only ${node} has`,
    on: node,
    caution: 'Copy them from the folder in the second column, and change nothing in it.',
    lines: [`zfs list -o name,mountpoint | grep subvol-${guest.vmid}-`],
  };
}
