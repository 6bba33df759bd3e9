import type { Guest } from '../../../src/core/cluster.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import { Failed, type Failure, fail } from '../../../src/core/failure.ts';
import type { FilePath, FileVersions, Sharing } from '../../../src/core/nodes.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { configuredDisks } from '../../../src/core/pve/zfs-volumes.ts';
import { attempt } from '../../parts/guests.ts';
import { type OnVolume, onVolume, shownPath, typedPath } from '../../parts/paths.ts';
import { withNode } from '../../parts/reasons.ts';
import { madeBy } from '../../parts/snapshots.ts';
import { type InBackups, inBackups } from './backups.ts';
import { inOrder, onlyThere, type Replica, type Version, versionOf } from './group-versions.ts';

/** Where versions of a container's file are, and what could not be asked. */

export type Reader = Pick<ReadContext, 'reader' | 'nodes' | 'root'>;

export interface Found extends Sharing {
  readonly guest: Guest;
  readonly versions: readonly Version[];
  /** Snapshots and backups without the file. */
  readonly absent: number;
  /** A snapshot in which the path leads elsewhere, and where. */
  readonly troubles: FileVersions['troubles'];
  /** Sources that could not be looked at, and why. */
  readonly missing: readonly string[];
  readonly unopened?: number | undefined;
  /** Whether any source could be looked into at all. */
  readonly looked: boolean;
  /** The refusal of the guest's own node. */
  readonly failure?: Failure;
}

/** The container; throws for a VM, whose disks nobody opens for a file. */
export async function containerOf(wanted: string, what: string, { reader }: Reader): Promise<Guest> {
  const guest = await reader.findGuest(wanted);
  if (guest.type === 'lxc') return guest;
  return fail('bad-input', {
    what,
    why: `${guestLabel(guest)} is a VM, and only the VM itself can open its disk`,
    next: 'restore a file from a backup on PBS: in Proxmox, open the storage, Backups, File Restore',
  });
}

/**
 * Everything there is of a path: one question to each node and few to the backups, all at the same time. `before`: only
 * backups from before then (epoch seconds).
 */
export async function everyVersion(guest: Guest, path: FilePath, context: Reader, before?: number): Promise<Found> {
  const [own, replicas, backups] = await Promise.all([
    ownVersions(guest, path, context),
    replicaVersions(guest, path, context),
    attempt(() => inBackups(guest, path, context, before)),
  ]);
  const told = own.told;
  if (told?.bind) return inBindMount(guest, told);
  const there: InBackups =
    'value' in backups ? backups.value : { versions: [], absent: 0, missing: [`backups: ${backups.failed}`] };
  return {
    guest,
    sharers: told?.sharers,
    versions: inOrder([
      ...(told ? told.versions.map((version) => versionOf(version, guest.node, false)) : own.unread),
      ...onlyThere(told?.versions ?? [], replicas.found),
      ...there.versions,
    ]),
    absent: (told?.absent ?? 0) + there.absent,
    troubles: told?.troubles ?? [],
    missing: [...own.missing, ...replicas.missing, ...there.missing],
    unopened: there.unopened,
    looked: told !== undefined || replicas.found.length > 0 || there.versions.length + there.absent > 0,
    ...(own.failure ? { failure: own.failure } : {}),
  };
}

/** What a replica or backup has under that path is only what the mount covers. */
function inBindMount(guest: Guest, { versions, absent, troubles, bind, sharers }: FileVersions): Found {
  const own = inOrder(versions.map((version) => versionOf(version, guest.node, false)));
  return { guest, versions: own, absent, troubles, bind, sharers, missing: [], looked: true };
}

interface Own {
  readonly told?: FileVersions;
  /** Without access to the node: snapshots Proxmox knows, which may hold the file or not. */
  readonly unread: readonly Version[];
  readonly missing: readonly string[];
  readonly failure?: Failure;
}

async function ownVersions(guest: Guest, path: FilePath, context: Reader): Promise<Own> {
  const { nodes, reader } = context;
  try {
    if (nodes.has(guest.node))
      return { told: await nodes.versions(guest.node, guest.vmid, path), unread: [], missing: [] };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { unread: [], missing: [withNode({ node: guest.node, why: error.failure.why })], failure: error.failure };
  }
  const list = await attempt(() => reader.snapshots(guest));
  if ('failed' in list) return { unread: [], missing: [noAccess(guest.node), `snapshots: ${list.failed}`] };
  const unread = list.value.all.map((snapshot): Version => {
    const { name, at } = snapshot;
    return {
      name,
      source: 'snapshot',
      node: guest.node,
      from: name,
      kind: madeBy(snapshot),
      taken: at,
      type: 'unread',
    };
  });
  return { unread, missing: [noAccess(guest.node)] };
}

/** What SSH access would give, said once per node. */
const noAccess = (node: string): string =>
  `${node}: the bot has no SSH access to it, so it cannot look into snapshots (bascule setup node)`;

async function replicaVersions(guest: Guest, path: FilePath, { reader, nodes }: Reader) {
  const none = { found: [] as Replica[], missing: [] as string[] };
  const jobs = await attempt(() => reader.replicationJobs());
  if ('failed' in jobs) return { ...none, missing: [`replicas: ${jobs.failed}`] };
  const own = jobs.value.filter((job) => job.guest === guest.vmid && job.target !== guest.node);
  const targets = [...new Set(own.map((job) => job.target))].sort();
  if (targets.length === 0) return none;
  const found: Replica[] = [];
  const missing: string[] = [];
  await Promise.all(
    targets.map(async (node) => {
      const looked = await attempt(() => oneReplica(node, guest, path, { reader, nodes }));
      if ('failed' in looked) missing.push(`${node} (replica): ${looked.failed}`);
      else found.push(looked.value);
    }),
  );
  const byNode = (a: Replica, b: Replica): number => (a.node < b.node ? -1 : 1);
  return { found: found.sort(byNode), missing: missing.sort() };
}

async function oneReplica(node: string, guest: Guest, path: FilePath, context: Asking): Promise<Replica> {
  const what = `The replica on ${node} was not checked`;
  if (!context.nodes.has(node))
    return fail('unavailable', { what, why: 'the bot has no SSH access to this node', next: 'bascule setup node' });
  const place = await onReplica(node, guest, path, what, context);
  return { node, versions: (await context.nodes.versions(node, guest.vmid, place.path, place.name)).versions };
}

type Asking = Pick<Reader, 'reader' | 'nodes'>;

/** Where a path lies in the replicas of a container. Throws Failed when there is none of it. */
export async function onReplica(
  node: string,
  guest: Guest,
  path: FilePath,
  what: string,
  { reader, nodes }: Asking,
): Promise<Pick<OnVolume, 'name' | 'path'>> {
  const disks = await attempt(() => configuredDisks(guest, node, { reader, nodes }));
  if ('failed' in disks) {
    // Its configuration cannot be read; of a container with one volume there is no doubt.
    const [only, ...others] = (await nodes.zfsSnapshots(node, guest.vmid)).volumes;
    if (only && others.length === 0)
      return { name: only.storage ? `${only.storage}:${only.volume}` : only.volume, path };
    return fail('unavailable', {
      what,
      why: `It is unknown which of its volumes has the path: ${disks.failed}`,
      next: 'wait until its node is back',
    });
  }
  const place = onVolume(disks.value, path);
  if (!place)
    return fail('bad-input', {
      what,
      why: `${shownPath(path)} is not on a ZFS volume`,
      next: 'see its disks: {root}ct show',
    });
  if (place.volume.replicate) return place;
  return fail('bad-input', {
    what,
    why: `${place.volume.key} is not replicated`,
    next: 'see its disks: {root}ct show',
  });
}

/** What to type for versions from before then, epoch seconds. */
export const olderOnes = ({ vmid }: Guest, path: FilePath, before: number, { root }: Pick<Reader, 'root'>): string =>
  `${root}file versions vmid:${vmid} path:${typedPath(path)} before:${new Date(before * 1000).toISOString().slice(0, 19)}Z`;

/** The refusal for a path that nothing holds, or nothing within `limit`: ` before 2026-12-01 00:00:00`. */
export function nowhere(found: Found, path: FilePath, what: string, context: Reader, limit = ''): never {
  const { guest, troubles, missing, unopened, failure } = found;
  const led = troubles.find((trouble) => trouble.real) ?? troubles[0];
  if (led)
    return fail('bad-input', {
      what,
      why: `${shownPath(path)}: ${led.why}`,
      next: led.real ? `use the real path: path:${led.real}` : 'check it inside the container',
    });
  if (failure && failure.kind !== 'unavailable') throw new Failed({ ...failure, what });
  if (!found.looked)
    return fail('unavailable', {
      what,
      why: [`Nothing could be checked, so ${shownPath(path)} may well exist`, ...missing].join('\n'),
      next: failure ? failure.next : 'an admin gives the bot SSH access: bascule setup node prints how',
    });
  if (failure)
    return fail('unavailable', {
      what,
      why: [`The container itself could not be checked, so ${shownPath(path)} may well exist`, ...missing].join('\n'),
      next: failure.next,
    });
  return fail('not-found', {
    what,
    why: [
      `${guestLabel(guest)} has no ${shownPath(path)}${limit || ', now or in what could be checked'}`,
      ...missing,
    ].join('\n'),
    next:
      unopened === undefined
        ? `check the spelling; ${context.root}file show vmid:${guest.vmid} path:/ shows what there is`
        : `search older backups: ${olderOnes(guest, path, unopened + 1, context)}`,
  });
}
