import type { ChangeOf } from '../../src/core/changes/change.ts';
import { confirmedEffects } from '../../src/core/changes/change-effects.ts';
import { type CheckContext, type CheckFindings, defineCheck } from '../../src/core/changes/check.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import type { GuestDetail, Storage, Volume } from '../../src/core/cluster/cluster.ts';
import { refusingAs, throwRefusal } from '../../src/core/failure.ts';
import { haServiceFor } from '../../src/core/ha/ha.ts';
import { haAllowsNode } from '../../src/core/ha/ha-moves.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { judgeDiskReplication } from '../../src/core/pve/copied-disks.ts';
import { diskContentType, isAttachedDisk } from '../../src/core/pve/volumes.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { formatBytes } from '../../src/core/text/format.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { bytesToCopy } from '../guest/disk-contents.ts';
import { orCopyInProxmox } from '../guest/placement/disk-copies.ts';
import { refusalTitleFor } from './changes/guests.ts';
import { asHaRemoval } from './failover-ends.ts';

/** A disk that comes onto a storage must fit there, and must reach the nodes that replication and HA count on. */
export const diskStorageCheck = defineCheck({
  name: 'disk-storage',
  kinds: ['add-disk', 'attach-disk', 'move-disk'],
  async inspect(changes, context) {
    const found = await Promise.all(changes.map((change) => inspectArrival(change, context)));
    return {
      risks: found.flatMap(({ risks = [] }) => risks),
      observations: found.flatMap(({ observations = [] }) => observations),
      notes: found.flatMap(({ notes = [] }) => notes),
      actions: found.flatMap(({ actions = [] }) => actions),
    };
  },
});

type Arrival = ChangeOf<'add-disk' | 'attach-disk' | 'move-disk'>;

interface ArrivingDisk {
  readonly kind: Arrival['kind'];
  readonly guest: GuestDetail;
  readonly storage: Storage;
  readonly bytes: number | undefined;
  readonly replicate: boolean;
  /** The storage of the disk that had the key, and stays there as an unused one. */
  readonly source?: Storage | undefined;
}

async function inspectArrival(change: Arrival, context: CheckContext): Promise<CheckFindings> {
  const { everything } = context;
  const guest = context.configured(change.vmid);
  if (!guest) return {};
  const [storages, jobs] = await Promise.all([everything.storages(guest.node), everything.replicationJobs()]);
  const storage = storages.find(({ id, active }) => id === change.storage && active);
  return refusingAs(refusalTitleFor(guest, context), async () => {
    if (!storage)
      return throwRefusal('unavailable', {
        why: `Storage ${change.storage} is not active on ${guest.node}`,
        next: 'check the storage in Proxmox',
      });
    const old = guest.volumes.find(({ key }) => key === change.disk);
    const disk: ArrivingDisk = {
      kind: change.kind,
      guest,
      storage,
      bytes: bytesNeededFor(change, guest, old),
      replicate: change.kind === 'move-disk' ? (old?.replicate ?? true) : change.replicate,
      source: storages.find(({ id }) => id === old?.storage),
    };
    assertRoom(disk, storage, guest.node);
    const targets = jobs.filter((job) => job.guest === guest.vmid && !job.removing).map(({ target }) => target);
    const isCopied = targets.length > 0 && judgeDiskReplication(disk, storage) === 'copied';
    const risks = [
      ...(await replicationDangers(disk, targets, context)),
      ...(await haDangers(disk, isCopied, context)),
    ];
    const riskCodes = risks.map(({ code }) => code);
    const hasFailover = targets.length > 0 || !usesLocalDisk(guest, storages);
    const actions =
      hasFailover && confirmedEffects(change, riskCodes).includes('ends-failover') ? [asHaRemoval(guest)] : [];
    if (change.kind === 'attach-disk')
      return { actions, risks: risks.map((danger) => ({ ...danger, vmid: guest.vmid })) };
    if (disk.bytes === undefined || storage.free === undefined)
      risks.push({ code: 'room-unknown', says: `Whether the disk fits on ${storage.id} is not known.` });
    const free = storage.free === undefined ? 'unknown' : formatBytes(storage.free);
    return {
      risks: risks.map((danger) => ({ ...danger, vmid: guest.vmid })),
      actions,
      observations: [{ label: `Free on ${storage.id}`, value: free }],
      notes: isCopied ? [`The next replication copies the whole disk to ${targets.join(' and ')}.`] : [],
    };
  });
}

function usesLocalDisk({ volumes }: GuestDetail, storages: readonly Storage[]): boolean {
  const disks = volumes.filter(isAttachedDisk);
  return disks.some((disk) => storages.some(({ id, shared }) => id === disk.storage && !shared));
}

/** An unused disk has its room already, also where the guest is replicated to. */
function bytesNeededFor(change: Arrival, guest: GuestDetail, old: Volume | undefined): number | undefined {
  if (change.kind === 'attach-disk') return 0;
  return change.kind === 'add-disk' ? change.bytes : old && bytesToCopy(guest, old);
}

function assertRoom({ bytes, guest, kind }: ArrivingDisk, storage: Storage, node: string): void {
  const { free, id } = storage;
  if (bytes === undefined || free === undefined || bytes <= free) return;
  let why = `${formatBytes(bytes)} do not fit: ${formatBytes(free)} free on ${id} of ${node}`;
  if (node !== guest.node) why += ', where it is replicated to';
  const orByHand = kind === 'move-disk' && guest.type === 'qemu' ? orCopyInProxmox(storage, 'move') : '';
  throwRefusal('conflict', {
    why,
    next: cardText`free space there: ${asCode(`{root}storage space node:${node} storage:${id}`)}${orByHand}`,
  });
}

/** One disk that cannot be replicated ends the replication of the whole guest, and a move does not check that. */
async function replicationDangers(
  disk: ArrivingDisk,
  targets: readonly string[],
  context: CheckContext,
): Promise<PlanDanger[]> {
  const { guest, source, storage } = disk;
  if (targets.length === 0) return [];
  const risks: PlanDanger[] = [];
  if (source && judgeDiskReplication({ replicate: true }, source) === 'fails-job') {
    const says = `Replication will fail until the old disk is removed: an unused disk on ${source.id} cannot be left out.`;
    risks.push({ code: 'old-disk-stops-replication', says });
  }
  const replication = judgeDiskReplication(disk, storage);
  if (replication === 'shared') return risks;
  if (replication === 'left-out') {
    const says = `This disk is not replicated: after a failover to ${targets.join(' or ')}, the guest cannot start with it.`;
    return [...risks, { code: 'disk-not-replicated', says }];
  }
  if (replication === 'fails-job')
    throwRefusal('conflict', {
      why: `The guest is replicated to ${targets.join(' and ')}, and disks on ${storage.id} (${storage.type}) cannot be`,
      next: describeWayWithoutReplication(disk),
    });
  for (const [node, storages] of await readStoragesOf(targets, context)) {
    const there = storages && findUsable(storages, disk);
    if (there && there.free === undefined && disk.bytes !== 0)
      risks.push({
        code: `storage-unknown:${node}`,
        says: `Whether the disk fits on ${storage.id} of ${node} is not known.`,
      });
    else if (there) assertRoom(disk, there, node);
    else if (!storages) risks.push({ code: `storage-unknown:${node}`, says: describeUnread(node, storage) });
    else
      throwRefusal('conflict', {
        why: `The guest is replicated to ${node}, which has no active storage ${storage.id}`,
        next:
          disk.kind === 'attach-disk'
            ? describeWayWithoutReplication(disk)
            : `choose a storage that ${guest.node} and ${node} both have`,
      });
  }
  return risks;
}

function describeWayWithoutReplication({ guest, kind, source }: ArrivingDisk): CardText {
  if (kind === 'move-disk') return 'choose a ZFS or a shared storage';
  if (kind === 'add-disk') return 'choose a ZFS or a shared storage, or add replicate:no';
  return source
    ? cardText`remove its replication first: ${asCode(`{root}replication list vmid:${guest.vmid}`)}`
    : 'add replicate:no';
}

const describeUnread = (node: string, { id }: Storage): string =>
  `Whether ${node} has storage ${id} cannot be read. Without it, the whole replication of the guest fails.`;

const findUsable = (storages: readonly Storage[], { guest, storage }: ArrivingDisk): Storage | undefined =>
  storages.find(
    ({ active, content, id }) => id === storage.id && active && content.includes(diskContentType(guest.type)),
  );

/** The list of a node is undefined if it is off or does not answer. */
async function readStoragesOf(names: readonly string[], { everything }: CheckContext) {
  const nodes = await everything.nodes();
  return Promise.all(
    names.map(async (name) => {
      if (!nodes.some((node) => node.name === name && node.online)) return [name, undefined] as const;
      return [name, answerOf(await attempt(() => everything.storages(name)))] as const;
    }),
  );
}

/** HA chooses a node without looking at storages. */
async function haDangers(disk: ArrivingDisk, isCopied: boolean, context: CheckContext): Promise<PlanDanger[]> {
  const { everything } = context;
  const { guest, storage } = disk;
  const service = haServiceFor(guest, await everything.haServices());
  if (!service || isCopied) return [];
  const [nodes, placements] = await Promise.all([everything.nodes(), everything.haPlacements()]);
  const home = placements.find(({ sid }) => sid === service.sid);
  const allowed = nodes.filter(({ name }) => !home || haAllowsNode(home, name));
  const others = allowed.map(({ name }) => name).filter((name) => name !== guest.node);
  let without = others;
  if (storage.shared) {
    const lists = await readStoragesOf(others, context);
    without = lists.filter(([, storages = []]) => !findUsable(storages, disk)).map(([name]) => name);
  }
  if (without.length === 0) return [];
  const says = `HA may move the guest to ${without.join(', ')}, where this disk is not known to be: it would not start there.`;
  return [{ code: 'ha-without-disk', says, items: without }];
}
