import { z } from 'zod';
import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { Failed, fail } from '../../../src/core/failure.ts';
import type { FileFacts, FilePath, FileVersion, FileVersions, Sharing } from '../../../src/core/nodes.ts';
import { type Plan, stamp } from '../../../src/core/plan.ts';
import type { RunRecord } from '../../../src/core/request.ts';
import { refusedAs } from '../../parts/guests.ts';
import { quoted, shownPath, split, typedPath } from '../../parts/paths.ts';
import { fromBackup, fromReplica, noWay, type Travelling } from './archive.ts';
import { type Picked, pick } from './pick-version.ts';

/** What can be brought back, and why the rest cannot. */

export interface Restorable extends Sharing {
  readonly version: FileVersion;
  /** How it comes to the container's own node, when it is not there. */
  readonly archive?: Travelling;
  readonly live?: FileVersion;
  /** Of a folder. */
  readonly weight?: Pick<FileFacts, 'entries' | 'bytes' | 'complete'>;
}

/** The intent of `file restore`. */
export type RestoreIntent = {
  readonly guest: string;
  readonly node: string;
  readonly path: string;
  readonly from: string;
  readonly guid?: string;
  /** Where the node has it, if it is in a bind mount. */
  readonly onNode?: string;
  readonly keeps: string;
  readonly type: string;
  readonly inPlace: boolean;
  readonly replaces: boolean;
  /** Only root can read the one that lies beside afterwards. */
  readonly rootOnly?: boolean;
  /** The owner and mode that such a copy would have had. */
  readonly owner?: string;
};

/** Where to check when the result of a restore is unknown: what its node wrote down, and the folder itself. */
export function lookByHand({ node, vmid, status }: Guest, path: FilePath, run: string): readonly string[] {
  const folder = shownPath(split(path)?.folder ?? path);
  // Only what no shell reads as anything else; of a stopped container the record says enough.
  const plain = status === 'running' && /^[\w./@:+-]+$/.test(folder);
  return [
    `ssh root@${node} cat /var/lib/bascule-node/restores/${vmid}-${run}.json`,
    ...(plain ? [`ssh root@${node} pct exec ${vmid} -- ls -la ${folder}`] : []),
  ];
}

export async function restorable(
  guest: Guest,
  path: FilePath,
  from: string,
  what: string,
  context: PlanContext,
): Promise<Restorable> {
  const { nodes } = context;
  const picked = await pick(guest, path, from, what, context);
  if (picked.source === 'live')
    fail('bad-input', {
      what,
      why: 'That is the current version',
      next: 'choose an older one: {root}file versions lists them',
    });
  if (picked.source === 'backup' && !nodes.has(guest.node)) noWay(picked, guest, path, what, context);
  const own = await refusedAs(what, () => nodes.versions(guest.node, guest.vmid, path));
  const live = own.versions.find((each) => each.from === 'live');
  const found = await chosen(picked, own, guest, path, what, context);
  return { ...found, bind: own.bind, sharers: own.sharers, ...(live ? { live } : {}) };
}

async function chosen(
  picked: Exclude<Picked, { source: 'live' }>,
  own: FileVersions,
  guest: Guest,
  path: FilePath,
  what: string,
  context: PlanContext,
): Promise<Omit<Restorable, 'live'>> {
  if (picked.source === 'backup') return fromBackup(picked, own, guest, path, what, context);
  const there = picked.source === 'replica' ? await onlyOnReplica(picked, own, guest, what, context) : picked.from;
  if (typeof there === 'object') return there;
  const version =
    own.versions.find((each) => each.from === there) ?? (await notThere(there, own, guest, path, what, context));
  if (version.type !== 'directory') return { version };
  return { version, weight: await refusedAs(what, () => context.nodes.stat(guest.node, guest.vmid, path, there)) };
}

/** The node says best whether the snapshot is not there or does not hold the file. */
async function notThere(
  from: string,
  own: FileVersions,
  guest: Guest,
  path: FilePath,
  what: string,
  { nodes, root }: PlanContext,
): Promise<never> {
  const led = own.troubles.find((trouble) => trouble.from === from);
  if (led)
    return fail('bad-input', {
      what,
      why: `${shownPath(path)} in ${from}: ${led.why}`,
      next: led.real ? `use the real path: path:${led.real}` : 'check it inside the container',
    });
  const near = own.versions
    .map((each) => each.from)
    .filter((name) => name !== 'live' && name.toLowerCase().startsWith(from.toLowerCase().slice(0, 3)))
    .slice(0, 3);
  const next =
    near.length > 0
      ? `did you mean from:${near.map(quoted).join(' or from:')}?`
      : `${root}file versions vmid:${guest.vmid} path:${typedPath(path)} lists what there is`;
  const found = await nodes.stat(guest.node, guest.vmid, path, from).catch((error: unknown) => {
    if (!(error instanceof Failed)) throw error;
    throw new Failed(
      { ...error.failure, what, ...(error.failure.kind === 'not-found' ? { next } : {}) },
      { cause: error },
    );
  });
  return fail('changed', { what, why: `${found.path} was created just now`, next: 'try again' });
}

/** Mostly the very same snapshot is on the container's own node too: then its name there. */
async function onlyOnReplica(
  picked: Extract<Picked, { source: 'replica' }>,
  own: FileVersions,
  guest: Guest,
  what: string,
  context: PlanContext,
): Promise<string | Omit<Restorable, 'live'>> {
  const { node, from, path, volume } = picked;
  if (from === 'live') return lostChanges(picked, guest, what, context);
  const there = await refusedAs(what, () => context.nodes.versions(node, guest.vmid, path, volume));
  const meant = there.versions.find((each) => each.from === from);
  if (!meant)
    return fail('not-found', {
      what,
      why: `The replica on ${node} has no ${from} with this file`,
      next: '{root}file versions lists what there is',
    });
  const same = own.versions.find((each) => each.guid !== undefined && each.guid === meant.guid);
  return same ? same.from : fromReplica(picked, meant, guest, what, context);
}

/**
 * What a node had when it failed is on its disk, after the last replication, and the next one deletes it. The archive is
 * held against its SHA-256, so that what is restored is what was approved.
 */
async function lostChanges(
  picked: Extract<Picked, { source: 'replica' }>,
  guest: Guest,
  what: string,
  context: PlanContext,
): Promise<Omit<Restorable, 'live'>> {
  const { node, path, volume } = picked;
  const jobs = (await context.reader.replicationJobs()).filter(
    (job) => job.guest === guest.vmid && job.target === node && !job.disabled,
  );
  if (jobs[0])
    fail('conflict', {
      what,
      why: `Replication ${jobs[0].id} overwrites the current state on ${node} with its next run`,
      next: `disable it first: {root}replication disable job:${jobs[0].id}`,
    });
  const there = await refusedAs(what, () => context.nodes.versions(node, guest.vmid, path, volume));
  const live = there.versions.find((each) => each.from === 'live');
  if (!live)
    return fail('not-found', {
      what,
      why: `${shownPath(path)} is not on ${node} now`,
      next: '{root}file versions lists what there is',
    });
  try {
    return await fromReplica(picked, live, guest, what, context);
  } catch (error) {
    // The program of an earlier release packs only snapshots.
    if (!(error instanceof Failed) || error.failure.kind !== 'bad-input') throw error;
    return fail('conflict', {
      what,
      why: `The program on ${node} is of an earlier release and copies only snapshots`,
      next: `on ${node}: zfs snapshot ${there.dataset}@keep, then restore from:${node}:keep`,
    });
  }
}

const restored = z.object({ restored: z.string(), kept: z.string().nullish(), undoUntil: z.number() });
export type Restored = z.output<typeof restored>;

const DAY = 86_400;

/**
 * The names that a restore gave, and until when it can be undone (epoch seconds). A run whose answer was lost and that
 * was found done has given none: they follow from the plan and the time of its approval, as the node makes them.
 */
export function restoredNames(plan: Plan<RestoreIntent>, run: RunRecord): Restored | undefined {
  const told = run.steps.map((step) => restored.safeParse(step.result)).find((each) => each.success);
  if (told) return told.data;
  const { path, replaces, inPlace } = plan.intent;
  const ended = run.steps[0]?.endedAt ?? run.endedAt;
  if (run.approvedAt === undefined || ended === undefined) return undefined;
  const at = stamp(run.approvedAt);
  return {
    restored: inPlace ? path : `${path}.restored-${at}`,
    kept: replaces ? `${path}.before-restore-${at}` : null,
    undoUntil: Math.floor(ended / 1000) + DAY,
  };
}
