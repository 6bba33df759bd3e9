import type { BackupJob, GuestDetail, ReplicationJob, Storage, Volume } from '../../src/core/cluster.ts';
import { type CardWithOffers, defineCommand, type ReadContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { describeNodePathKind, isCdOrCloudInit } from '../../src/core/pve/volumes.ts';
import { countOf } from '../../src/core/text/format.ts';
import { jobsWorkingFor } from '../backup/losses/ended-jobs.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { volumesNotBackedUp } from '../guest/backups.ts';
import { describeDiskSize, readDiskSize } from '../guest/resize/disk.ts';
import { GUEST_NOUN } from '../guest/type-words.ts';
import { guestOption } from '../options/index.ts';
import { isUnusedDisk } from './changes/guest.ts';

export const diskList = defineCommand({
  name: 'disk list',
  summary: 'Disks of a guest: key, storage, size, mount point, backup, replication, and the unused ones',
  examples: ['disk list 103'],
  options: { vmid: guestOption },
  positional: ['vmid'],
  action: 'disk.list',
  risk: 'read',
  private: true,
  answer: ({ vmid }, context) => listDisks(vmid, context),
});

/** What decides whether a disk of the guest is copied. Each is undefined where it cannot be read. */
interface Surroundings {
  readonly backupJobs: readonly BackupJob[] | undefined;
  readonly replicationJobs: readonly ReplicationJob[] | undefined;
  readonly storages: readonly Storage[] | undefined;
}

async function listDisks(wanted: string, { may, reader, root }: ReadContext): Promise<CardWithOffers> {
  const found = await reader.findGuest(wanted);
  const [guest, backupJobs, replicationJobs, storages] = await Promise.all([
    reader.guestDetail(found),
    attempt(() => reader.backupJobs()),
    attempt(() => reader.replicationJobs()),
    attempt(() => reader.storages(found.node)),
  ]);
  assertMayShowGuest(guest, may);
  const storagesByNode = new Map('value' in storages ? [[guest.node, storages.value]] : []);
  const around: Surroundings = {
    backupJobs: 'value' in backupJobs ? jobsWorkingFor(guest, backupJobs.value, storagesByNode) : undefined,
    replicationJobs: answerOf(replicationJobs)?.filter((job) => job.guest === guest.vmid && !job.removing),
    storages: answerOf(storages),
  };
  const waiting = (guest.next?.volumes ?? []).filter(
    (disk) => !isUnusedDisk(disk) && !guest.volumes.some(({ key, volid }) => key === disk.key && volid === disk.volid),
  );
  const disks = [...guest.volumes, ...waiting]
    .filter(({ volid }) => !isCdOrCloudInit(volid))
    .toSorted((a, b) => rankOf(a) - rankOf(b));
  const rows = await Promise.all(
    disks.map(async (disk) => {
      const size = disk.storage === undefined ? '' : describeDiskSize(await readDiskSize(guest, disk, reader));
      const key = waiting.includes(disk) ? `${disk.key}, from its next start` : disk.key;
      const mount = guest.type === 'lxc' ? [disk.mountpoint ?? ''] : [];
      return [
        key,
        describePlace(guest, disk),
        size,
        ...mount,
        describeBackup(disk, around),
        describeReplication(disk, around),
      ];
    }),
  );
  const unused = disks.filter(isUnusedDisk);
  let counts = countOf(disks.length - unused.length, 'disk');
  if (unused.length > 0) counts += `, ${unused.length} unused`;
  const columns = [
    'Disk',
    'Storage and volume',
    'Size',
    ...(guest.type === 'lxc' ? ['Mounted at'] : []),
    'Backed up',
    'Replicated',
  ];
  const lines = unused.flatMap(({ key, volid }) => {
    // The key of an unused disk may later belong to another one, so the commands name the volume.
    const options = `vmid:${guest.vmid} volume:${volid}`;
    return [`To delete ${key}: ${root}disk remove ${options}`, `To use it again: ${root}disk attach ${options}`];
  });
  return {
    title: `${counts}: ${guestLabel(guest)} on ${guest.node}`,
    tone: 'plain',
    lines,
    table: rows.length > 0 ? { columns, rows } : undefined,
    private: true,
  };
}

/** `ct show` and `vm show` name disks too, so the rules that a site has for them also hold here. */
function assertMayShowGuest(guest: GuestDetail, may: ReadContext['may']): void {
  const action = `${GUEST_NOUN[guest.type]}.show`;
  if (may(action) && may(action, guest)) return;
  fail('forbidden', {
    what: `The disks of ${guestLabel(guest)} are not shown`,
    why: `You may not see its settings (${action})`,
    next: 'ask an admin about that rule',
  });
}

/** The root disk comes first and unused disks last. The rest stay in the order of their keys. */
function rankOf(disk: Volume): number {
  if (disk.key === 'rootfs') return 0;
  return isUnusedDisk(disk) ? 2 : 1;
}

function describePlace({ type }: GuestDetail, { volid }: Volume): string {
  return volid.startsWith('/') ? `${volid} (${describeNodePathKind(type, volid)})` : volid;
}

function describeBackup(disk: Volume, { backupJobs }: Surroundings): string {
  if (isUnusedDisk(disk)) return 'no';
  if (volumesNotBackedUp([disk]).length > 0) return 'NOT in backups';
  if (!backupJobs) return 'unknown';
  return backupJobs.length > 0 ? `by job ${backupJobs.map(({ id }) => id).join(', ')}` : 'NO backup job';
}

/** Replication also takes unused disks, and leaves out those on shared storage (pve-container 6.1, source). */
function describeReplication(disk: Volume, { replicationJobs, storages }: Surroundings): string {
  const storage = storages?.find(({ id }) => id === disk.storage);
  if (storage?.shared) return 'shared storage';
  if (!replicationJobs) return 'unknown';
  if (replicationJobs.length === 0) return 'no';
  if (!disk.replicate) return 'NOT replicated';
  if (disk.storage !== undefined && !storage) return 'unknown';
  if (storage?.type !== 'zfspool') return 'NOT replicated: not on ZFS';
  return replicationJobs.map(({ disabled, target }) => `to ${target}${disabled ? ' (DISABLED)' : ''}`).join(', ');
}
