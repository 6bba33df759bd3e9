import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import type { BackupJob, GuestDetail, ReplicationJob, Storage, Volume } from '../../src/core/cluster/cluster.ts';
import { type CardWithOffers, defineCommand, type ReadContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { describeOldDisks } from '../../src/core/old-disks/describe.ts';
import { mayOfferDeletion } from '../../src/core/old-disks/judge.ts';
import { judgeKeptDisksOf } from '../../src/core/old-disks/read.ts';
import { type DiskReplication, judgeDiskReplication } from '../../src/core/pve/copied-disks.ts';
import { readDiskSize } from '../../src/core/pve/disk-size.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { GUEST_NOUN } from '../../src/core/pve/type-words.ts';
import { describeNodePathKind, isCdOrCloudInit, isUnusedDisk } from '../../src/core/pve/volumes.ts';
import { findVmSpace, vmSpaceFacts } from '../../src/core/systems/vm-space.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf, formatBytes } from '../../src/core/text/format.ts';
import { jobsWorkingFor } from '../backup/losses/ended-jobs.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { volumesNotBackedUp } from '../guest/backups.ts';
import { guestOption } from '../options/index.ts';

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

async function listDisks(wanted: string, context: ReadContext): Promise<CardWithOffers> {
  const { may, reader } = context;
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
  const failing = guest.volumes.filter((disk) => disks.includes(disk) && replicationOf(disk, around) === 'fails-job');
  const isFailing = failing.length > 0 && (around.replicationJobs ?? []).length > 0;
  // A table of all this is wider than a card. The text of a fact is wrapped, and each part of it is clear by itself.
  const facts = await Promise.all(
    disks.map(async (disk) => {
      let what = await describeSizeOrKind(guest, disk, reader);
      if (disk.mountpoint) what += ` at ${disk.mountpoint}`;
      if (waiting.includes(disk)) what += ', from its next start';
      const parts = [what, describeBackup(disk, around), describeReplication(disk, around, isFailing), disk.volid];
      return { label: disk.key, value: parts.join(' · ') };
    }),
  );
  const unused = disks.filter(isUnusedDisk);
  let counts = countOf(disks.length - unused.length, 'disk');
  if (unused.length > 0) counts += `, ${unused.length} unused`;
  const kept = unused.length > 0 ? await judgeKeptDisksOf(guest.vmid, context) : [];
  const lines = unused.flatMap(({ key, volid }): CardText[] => {
    const record = kept.find(({ unusedKeys }) => Object.values(unusedKeys).includes(key));
    const old = record?.disks.filter((disk) => record.unusedKeys[disk.volid] === key) ?? [];
    // The key of an unused disk may later belong to another one, so the commands name the volume.
    const options = { vmid: guest.vmid, volume: volid };
    const isOffered = mayOfferDeletion(record?.disks ?? []);
    return [
      ...(record ? [`${key} is kept since the guest’s restore. ${describeOldDisks(old, context)}`] : []),
      ...(isOffered ? [cardText`To delete ${key}: ${commandText('disk remove', options)}`] : []),
      cardText`To use it again: ${commandText('disk attach', options)}`,
    ];
  });
  if (isFailing) {
    const keys = failing.map(({ key }) => key).join(', ');
    lines.unshift(`Replication fails for all disks, because of ${keys}: only ZFS can be replicated.`);
  }
  const space = findVmSpace(await context.alerts.systems(reader.name));
  return {
    title: `${counts}: ${guestLabel(guest)} on ${guest.node}`,
    tone: isFailing ? 'warning' : 'plain',
    lines,
    facts: [...facts, ...vmSpaceFacts(guest, space, toSeconds(context.clock.now()))],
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

async function describeSizeOrKind(guest: GuestDetail, disk: Volume, reader: ReadContext['reader']): Promise<string> {
  if (disk.storage === undefined) return describeNodePathKind(guest.type, disk.volid);
  const size = await readDiskSize(guest, disk, reader);
  return typeof size === 'number' ? formatBytes(size) : `size ${size}`;
}

function describeBackup(disk: Volume, { backupJobs }: Surroundings): string {
  if (volumesNotBackedUp([disk]).length > 0) return 'not in backups';
  if (!backupJobs) return 'backup job unknown';
  return backupJobs.length > 0 ? `backup job ${backupJobs.map(({ id }) => id).join(', ')}` : 'no backup job';
}

/** It is undefined where it depends on a storage that cannot be read. */
function replicationOf(disk: Volume, { storages }: Surroundings): DiskReplication | undefined {
  const storage = storages?.find(({ id }) => id === disk.storage);
  if (disk.replicate && disk.storage !== undefined && !storage) return undefined;
  return judgeDiskReplication(disk, storage);
}

function describeReplication(disk: Volume, around: Surroundings, isFailing: boolean): string {
  const { replicationJobs } = around;
  const replication = replicationOf(disk, around);
  if (replication === 'shared') return 'on shared storage';
  if (replicationJobs?.length === 0) return 'not replicated';
  if (!replicationJobs || !replication) return 'replication unknown';
  if (replication === 'left-out') return 'not replicated';
  if (replication === 'fails-job') return 'not replicated: not on ZFS';
  const targets = replicationJobs.map(({ disabled, target }) => `${target}${disabled ? ' (disabled)' : ''}`).join(', ');
  return isFailing ? `replication fails to ${targets}` : `replicated to ${targets}`;
}
