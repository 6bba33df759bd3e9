import type { Fact } from '../../../src/core/card.ts';
import type { GuestDetail, GuestType, ReplicationJob } from '../../../src/core/cluster.ts';
import type { PlanBody, PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { migrateStep } from '../../../src/core/pve/migration.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import { size, span } from '../../../src/core/text/format.ts';
import { backupHarm } from '../../backup/parts/harm.ts';
import { guestTarget } from '../cards.ts';
import { knownNode, reachable } from '../checks.ts';
import { attempt } from '../guests.ts';
import { reasons } from '../reasons.ts';
import { serviceOf } from '../risks.ts';
import type { Place, Surroundings } from './parts.ts';
import { surroundingsOf } from './read.ts';
import { migrationTargets, sparesBackups } from './targets.ts';
import { awayText, secondsToMove, speedBetween, toCopy } from './time.ts';

/** Moving one guest to another node, in the way that interrupts it least. */

export interface Wanted {
  readonly vmid: string;
  readonly target?: string;
}

export type MoveIntent = {
  readonly from: string;
  readonly to: string;
  readonly running: boolean;
  readonly managed: boolean;
  /** The replication job that turns round. */
  readonly replica: string | null;
  /** That job is disabled, and stays so. */
  readonly paused?: boolean;
};

/** The first of its observations says what happens to the guest meanwhile. */
export async function planMigration(
  type: GuestType,
  wanted: Wanted,
  context: PlanContext<MoveIntent>,
): Promise<PlanBody<MoveIntent>> {
  const { reader } = context;
  const found = await reader.findGuest(wanted.vmid, type);
  const label = guestLabel(found);
  const what = `${label} was not moved`;
  await reachable(found, context, what);
  const [guest, surroundings, harm] = await Promise.all([
    reader.guestDetail(found),
    surroundingsOf(found, context),
    wanted.target === undefined ? backupHarm([found], context) : undefined,
  ]);
  const around = { ...surroundings, backupHarm: harm?.get(found.vmid) };
  if (guest.status === 'unknown') {
    fail('unavailable', { what, why: `${guest.node} does not report whether it runs`, next: 'try again in a minute' });
  }
  notCopying(guest, around, what);
  const place = await choose(wanted.target, guest, around, context, what);
  const target = place.node;
  const speed = await speedBetween(guest.node, target, context);
  const running = guest.status !== 'stopped';
  const managed = serviceOf(guest, around.services) !== undefined;
  return {
    refusal: what,
    target: guestTarget(guest, { ...(guest.mac ? { identity: guest.mac } : {}) }),
    title: `Move ${label} from ${guest.node} to ${target}`,
    intent: {
      from: guest.node,
      to: target,
      running,
      managed,
      replica: place.replica?.id ?? null,
      ...(place.replica?.disabled ? { paused: true } : {}),
    },
    guards: [
      { code: `node-online:${target}`, says: `${target} is online` },
      { code: `takes:${target}`, says: `${target} has the storages, the room and the memory for it` },
    ],
    observations: [
      { label: 'While it moves', value: awayText(guest, place, speed) },
      ...(wanted.target === undefined
        ? [{ label: `Why ${target}`, value: whyThere(place, migrationTargets(guest, around)) }]
        : []),
      ...shorterWay(guest, place, around),
      ...afterwards(guest, place, managed, around.jobs),
    ],
    risks: [],
    steps: [
      migrateStep(guest, {
        ...{ target, running, managed },
        connections: type === 'qemu' && running && (await keepsConnections([guest.node, target], context)),
        seconds: secondsToMove(place, managed),
      }),
    ],
    reserves: [],
    locks: [`guest/${reader.name}/${guest.vmid}`],
  };
}

/** Where that cannot be known they may be cut, as they were before Proxmox VE 9. */
export async function keepsConnections(nodes: readonly string[], { everything }: PlanContext): Promise<boolean> {
  const able = await Promise.all(nodes.map((node) => attempt(() => everything.movesConnections(node))));
  return able.every((answer) => 'value' in answer && answer.value);
}

/** Proxmox waits 10 s for a replication of the same guest, and then gives up (VE 9.2). */
const PATIENCE = 10;

function notCopying({ vmid }: GuestDetail, { states }: Surroundings, what: string): void {
  const busy = states?.find(({ guest, running }) => guest === vmid && running);
  if (!busy || (busy.lastSync > 0 && (busy.duration ?? 0) < PATIENCE)) return;
  const last = busy.duration ? `; last time it took ${span(busy.duration)}` : '';
  fail('conflict', {
    what,
    why: `It is being replicated to ${busy.target} right now${last}`,
    next: 'try again when that has ended: {root}replication list',
  });
}

/** The node asked for; else the one planned before while it can still take it; else the best. */
async function choose(
  wanted: string | undefined,
  guest: GuestDetail,
  around: Surroundings,
  { previous, reader }: PlanContext<MoveIntent>,
  what: string,
): Promise<Place> {
  const nodes = await reader.nodes();
  const places = migrationTargets(guest, around).filter(({ node }) => nodes.some(({ name }) => name === node));
  const possible = places.filter(({ against }) => against.length === 0);
  const others = possible.map(({ node }) => `target:${node}`);
  if (wanted === undefined) {
    const place = possible.find(({ node }) => node === previous?.intent.to) ?? possible[0];
    return place ?? nowhere(places, what);
  }
  const { name } = knownNode(nodes, wanted, what, 'target');
  const place = places.find(({ node }) => node === name);
  if (!place) {
    const next = others.length > 0 ? `choose ${others.join(' or ')}` : 'no other node can take it now';
    return fail('bad-input', { what, why: `It is on ${name} already`, next });
  }
  const [first] = place.against;
  if (!first) return place;
  const next = [...(others.length > 0 ? [`choose ${others.join(' or ')}`] : []), ...(first.next ? [first.next] : [])];
  return fail('conflict', {
    what,
    why: place.against.map(({ why }) => why).join('\n'),
    next: next.join(', or ') || 'no other node can take it now',
  });
}

function nowhere(places: readonly Place[], what: string): never {
  const refusals = places.map(({ node, against }) => ({ node, why: against[0]!.why }));
  return fail('conflict', {
    what,
    why: places.length > 0 ? `No node can take it:\n${reasons(refusals).join('\n')}` : 'There is no other node',
    next: places.find(({ against }) => against[0]?.next)?.against[0]?.next ?? 'add a node that can take it',
  });
}

function whyThere(place: Place, places: readonly Place[]): string {
  const { replica, copies, free } = place;
  if (replica) return `its replica is there (${replica.id})`;
  if (sparesBackups(place, places)) return `other nodes are worse for its backups; ${size(free)} of memory free`;
  return `${copies > 0 ? 'no node has a replica, and this one' : 'of those that see its disks, this one'} has the most memory free: ${size(free)}`;
}

/** Less is copied sooner than a first replication begins. */
const WORTH_IT = 2 * 1024 ** 3;

/** A container is down while its disks are copied, unless replication has done it while it ran. */
function shorterWay(guest: GuestDetail, place: Place, { storages }: Surroundings): readonly Fact[] {
  const { node, status, type, vmid, volumes } = guest;
  const here = storages.get(node) ?? [];
  const replicates = volumes.every(({ storage, replicate }) => {
    const found = here.find(({ id }) => id === storage);
    return found?.shared || (replicate && found?.type === 'zfspool');
  });
  if (type === 'qemu' || status === 'stopped' || toCopy(guest, place) < WORTH_IT || !replicates) return [];
  const add = `{root}replication add vmid:${vmid} target:${place.node}`;
  return [{ label: 'Shorter', value: `replicate it first, and it is down for seconds: ${add}` }];
}

/** What becomes of replication and HA. */
function afterwards(
  guest: GuestDetail,
  { node }: Place,
  managed: boolean,
  jobs: readonly ReplicationJob[],
): readonly Fact[] {
  const own = jobs.filter((job) => job.guest === guest.vmid && !job.removing);
  const turned = own.filter(({ target }) => target === node);
  const kept = own.filter(({ target }) => target !== node);
  const replication = [
    ...turned.map(
      ({ id, disabled }) =>
        `${id} turns round, and ${disabled ? 'stays disabled' : `then copies from ${node} to ${guest.node}`}`,
    ),
    ...kept.map(({ id, target, disabled }) =>
      disabled ? `${id} stays disabled` : `${id} goes on copying to ${target}`,
    ),
  ];
  return [
    ...(replication.length > 0 ? [{ label: 'Replication', value: replication.join('; ') }] : []),
    ...(managed ? [{ label: 'HA', value: 'moves it, and begins within about 20 s' }] : []),
  ];
}
