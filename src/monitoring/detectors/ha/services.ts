import { guestName } from '../guest-names.ts';
import { sayMovedBack } from '../nodes/back.ts';
import { nodeOf } from '../nodes/evidence.ts';
import { isFenced, noteFoundLate, openLost } from '../nodes/index.ts';
import { GUEST_CONFIG } from '../resources.ts';
import type { ServiceRow, Task } from './answers.ts';
import { missingDisks, NO_VOLUME } from './copies.ts';
import { disksOf } from './data-loss.ts';
import { endError, endRecovery, sayError, sayRecovery, seeAfterError, seeError } from './errors.ts';
import { endTries, seeTries } from './failing-moves.ts';
import { failoverMove, moveOn, refine, sayFailover, sayMove, weighDisks } from './failover.ts';
import { ageOf, guestOf, type HaMemory, type Move, type Saying, type ServiceMemory } from './memory.ts';

/** The HA services: where each is, where it went, and why. */

/** HA never takes a guest from a node that was alive more recently; planned moves happen within 20 s. */
const DEAD = 55;
/** `recovery` lasts one round unless there is nowhere to go. */
const RECOVERY = 20;
/** A guest goes home soon after its node is back, however many wait. */
const HOMEWARD = 600;
const AT_ONCE = 30;
/** Longer between two looks: a move may have been anything. */
const UNSEEN = 60;

export function seeServices(saying: Saying, services: readonly ServiceRow[]): void {
  const { memory } = saying;
  const stirring = services.filter((row) => !isCalm(row, memory.services[row.sid]));
  for (const row of stirring.sort((a, b) => (a.sid < b.sid ? -1 : 1))) {
    const known = memory.services[row.sid];
    if (known) seeService(saying, row, known);
    else memory.services[row.sid] = { node: row.node, state: row.state };
    const service = memory.services[row.sid]!;
    delete service.missed;
    note(saying, row, service);
  }
  const there = new Set(services.map(({ sid }) => sid));
  for (const sid in memory.services) {
    if (there.has(sid)) continue;
    const service = memory.services[sid]!;
    service.missed = (service.missed ?? 0) + 1;
    if (service.missed >= 2) forget(saying, sid, service);
  }
}

/** It was removed from HA, which says nothing of how the guest is. */
function forget(saying: Saying, sid: string, service: ServiceMemory): void {
  const text = `${guestName(guestOf(sid, saying.world))} was removed from HA`;
  if (service.error !== undefined) endError(saying, sid, service, text, false);
  endTries(saying, sid, service);
  delete saying.memory.services[sid];
}

/** It runs where it ran and nothing is pending, as with nearly all at every look. */
function isCalm(row: ServiceRow, known: ServiceMemory | undefined): boolean {
  if (row.crm !== 'started' || row.state !== 'started' || known?.crm !== 'started' || known.state !== 'started')
    return false;
  const pending =
    known.move ??
    known.tries ??
    known.missed ??
    known.error ??
    known.recoverySince ??
    known.cameFrom ??
    known.noDisksOn;
  return (
    pending === undefined &&
    row.node === known.node &&
    row.request === known.request &&
    row.failback === known.failback &&
    row.group === known.group
  );
}

/** Those with a move that is still remembered, by sid. */
function moving({ services }: Pick<HaMemory, 'services'>): (readonly [string, ServiceMemory])[] {
  return Object.keys(services)
    .filter((sid) => services[sid]!.move)
    .sort()
    .map((sid) => [sid, services[sid]!]);
}

function seeService(saying: Saying, row: ServiceRow, service: ServiceMemory): void {
  if (row.node !== service.node) {
    service.cameFrom ??= service.node;
    startMove(saying, row, service);
    endTries(saying, row.sid, service, row.node);
    service.node = row.node;
    service.starting = saying.at;
    delete service.leaving;
    if (service.recoverySince !== undefined) endRecovery(saying, row.sid, service);
  }
  if (row.crm !== 'started' || row.state !== 'started') return;
  delete service.cameFrom;
  delete service.noDisksOn;
  const { move } = service;
  if (move && move.endedAt === undefined) {
    const { open, unsolved } = saying.memory.nodes[move.from] ?? {};
    const trouble = open ?? unsolved;
    if (trouble?.givenUp) trouble.givenUp = trouble.givenUp.filter((sid) => sid !== row.sid);
    move.endedAt = move.live ? move.movedAt : saying.at;
    sayAny(saying, row.sid, move);
    if (move.kind === 'failover' && row.node !== move.from) service.home = move.from;
    else if (row.node === service.home || move.kind === 'planned') delete service.home;
  }
}

/** What a changed node means. */
function startMove(saying: Saying, row: ServiceRow, service: ServiceMemory): void {
  const { memory, at, world } = saying;
  const { sid, node: to } = row;
  const from = service.node;
  const node = nodeOf(memory, from);
  const previous = service.move;
  // Who left for a maintenance left a living node, which may be off by now.
  const silent = ageOf(node, saying) >= DEAD && (node.mode !== 'maintenance' || node.open?.kind === 'node-lost');
  const dead = silent || isFenced(service);
  const stopped = (row.request ?? 'started') === 'stopped' || row.request === 'disabled';
  if (dead) {
    const trouble = openLost(saying, from);
    // A node with only stopped services has no armed watchdog: HA calls it fenced, but nothing has reset it (5.2, source).
    if (trouble.kind === 'node-lost' && !stopped) trouble.fencedAt ??= memory.master?.wroteAt ?? at;
    if (stopped) {
      trouble.movedStopped.push(guestOf(sid, world));
      delete service.move;
      return;
    }
    const move = failoverMove(saying, sid, from, to);
    trouble.moved += 1;
    trouble.confirmed = true;
    trouble.rescue.push(...(move.rescue ?? []));
    service.move = move;
    sayFailover(saying, sid, move);
    return;
  }
  if (previous?.kind === 'failover' && previous.endedAt === undefined) {
    moveOn(saying, sid, previous, to);
    return;
  }
  const home = nodeOf(memory, to);
  const kind = kindOf(saying, row, service);
  const live = sid.startsWith('vm:') && service.leaving?.state !== 'relocate' && kind !== 'relocated';
  const move: Move = {
    kind,
    from,
    to,
    tried: [to],
    startedAt: service.leaving?.at ?? memory.currentAt ?? at,
    movedAt: at,
    ...(service.leaving ? { at: service.leaving.at } : {}),
    ...(live ? { live } : {}),
  };
  service.move = move;
  if (kind === 'evacuated') {
    node.evacuated = { ...node.evacuated, [sid]: guestOf(sid, world) };
  } else if (kind === 'back') {
    home.movedBack = { ...home.movedBack, [sid]: guestOf(sid, world) };
    if (home.evacuated) delete home.evacuated[sid];
    if (!home.open) sayMovedBack(saying, to, home);
  } else if (kind === 'relocated') sayMove(saying, sid, move);
  else if (stopped) {
    move.endedAt = at;
    sayAny(saying, sid, move);
  }
}

function kindOf(saying: Saying, { sid, node: to }: ServiceRow, service: ServiceMemory): Move['kind'] {
  const { memory, at } = saying;
  const from = service.node;
  const node = nodeOf(memory, from);
  const home = nodeOf(memory, to);
  if (node.mode === 'maintenance' || node.state === 'maintenance') return 'evacuated';
  if (home.evacuated?.[sid]) return 'back';
  const failed = memory.failed[sid]?.includes(from) || service.leaving?.startFailed;
  const neverRan = service.starting !== undefined && service.crm === 'started' && service.state === 'starting';
  if (failed || neverRan) return 'relocated';
  if (service.home === to && (home.open !== undefined || at - (home.backAt ?? 0) <= HOMEWARD)) return 'failback';
  // Nobody may have seen where it lived before; HA takes it home about 10 s after its node is back (pve-ha-manager 5.2).
  const asked = service.leaving?.at ?? at;
  if (service.home === undefined && service.failback !== false && asked - (home.backAt ?? 0) <= AT_ONCE)
    return 'failback';
  if (memory.currentAt !== undefined && at - memory.currentAt > UNSEEN) return 'undecided';
  return 'planned';
}

function sayAny(saying: Saying, sid: string, move: Move): void {
  if (move.kind === 'failover') sayFailover(saying, sid, move);
  else sayMove(saying, sid, move);
}

/** What the row says besides the node. */
function note(saying: Saying, row: ServiceRow, service: ServiceMemory): void {
  const { at } = saying;
  const leaving = row.crm === 'migrate' || row.crm === 'relocate';
  if (leaving && service.leaving === undefined)
    service.leaving = {
      at,
      state: row.crm!,
      startFailed: row.crm === 'relocate' && service.starting !== undefined && service.state === 'starting',
    };
  seeTries(saying, row, service, leaving);
  if (!leaving) delete service.leaving;
  if (row.crm === 'started' && row.state === 'starting') service.starting ??= at;
  else if (!leaving) delete service.starting;
  if (row.crm === 'error') seeError(saying, row.sid, service);
  else if (service.error !== undefined) seeAfterError(saying, row, service);
  reviewDisks(saying, row.sid, service);
  if (row.crm === 'recovery') {
    service.recoverySince ??= at;
    if (at - service.recoverySince > RECOVERY && !service.stalled) {
      service.stalled = true;
      sayRecovery(saying, row.sid, service);
    }
  } else if (service.recoverySince !== undefined) endRecovery(saying, row.sid, service);
  const { move } = service;
  if (move?.kind === 'undecided' && at - move.movedAt > 180) {
    move.kind = 'planned';
    if (move.endedAt !== undefined) sayMove(saying, row.sid, move);
  }
  if (move?.endedAt !== undefined && at - move.endedAt > 300) delete service.move;
  service.state = row.state;
  if (row.crm) service.crm = row.crm;
  else delete service.crm;
  if (row.request) service.request = row.request;
  if (row.failback !== undefined) service.failback = row.failback;
  if (row.group) service.group = row.group;
  else delete service.group;
}

/** Where its disks are may show before HA gives up or after it, and changes when a node returns. */
function reviewDisks(saying: Saying, sid: string, service: ServiceMemory): void {
  const { move, error, errorLeftAt, saidDisks } = service;
  const isMoving = move !== undefined && move.endedAt === undefined;
  if (!isMoving && error === undefined) return;
  // Somebody who has moved its config is about to start it.
  if (errorLeftAt !== undefined || (move?.failed && error === undefined && move.to !== service.noDisksOn)) return;
  if (JSON.stringify(missingDisks(saying.memory, Number(sid.slice(3)), service)) === saidDisks) return;
  if (isMoving && move.kind === 'failover') sayFailover(saying, sid, move);
  else if (error !== undefined) sayError(saying, sid, service, 'goes-on');
  else if (move?.kind === 'relocated') sayMove(saying, sid, move);
}

export function reviewAllDisks(saying: Saying): void {
  for (const [sid, service] of Object.entries(saying.memory.services)) reviewDisks(saying, sid, service);
}

/** A start or a replication on that node has not found a volume of the guest. */
export function seeNoVolume(saying: Saying, sid: string, node: string): void {
  const service = saying.memory.services[sid];
  if (service?.node !== node || (service.crm === 'started' && service.state === 'started')) return;
  service.noDisksOn = node;
  reviewDisks(saying, sid, service);
}

/** The config of a guest that HA took elsewhere is asked for then: seconds between two tries, and for how long. */
const ASK_AGAIN = 20;
const ASK_FOR = 600;

export function disksToAsk(memory: Pick<HaMemory, 'services'>, at: number): string[] {
  return moving(memory).flatMap(([sid, { move }]) => {
    if (move?.kind !== 'failover' || move.disks || at - move.movedAt > ASK_FOR) return [];
    if (at - (move.disksAskedAt ?? 0) < ASK_AGAIN) return [];
    return [`/nodes/${move.to}/${sid.startsWith('vm:') ? 'qemu' : 'lxc'}/${sid.slice(3)}/config`];
  });
}

export function seeDisks(saying: Saying, endpoint: string, data: unknown): void {
  const [, type, vmid] = GUEST_CONFIG.exec(endpoint) ?? [];
  const sid = `${type === 'qemu' ? 'vm' : 'ct'}:${vmid!}`;
  const service = saying.memory.services[sid];
  const move = service?.move;
  if (!service || move?.kind !== 'failover' || move.disks) return;
  move.disksAskedAt = saying.at;
  const disks = disksOf(data, saying.world.storages);
  if (!disks) return;
  move.disks = disks;
  if (weighDisks(saying, sid, move)) sayFailover(saying, sid, move);
  else reviewDisks(saying, sid, service);
}

/** Tasks tell finer times, who asked, and what happened while nobody looked. */
export function seeTasks(saying: Saying, tasks: readonly Task[]): void {
  const { memory } = saying;
  for (const { type, node: name, starttime, endtime } of tasks) {
    const node = memory.nodes[name];
    if (node && type === 'stopall') node.stoppedAll = Math.max(node.stoppedAll ?? 0, endtime ?? starttime);
  }
  const starts = tasks.filter(({ type }) => /^(vz|qm)start$/.test(type)).toSorted((a, b) => a.starttime - b.starttime);
  for (const { id, type, node, status = '' } of new Map(starts.map((task) => [task.id, task])).values())
    if (NO_VOLUME.test(status)) seeNoVolume(saying, `${type === 'qmstart' ? 'vm' : 'ct'}:${id}`, node);
  for (const [sid, service] of moving(memory)) {
    const move = service.move!;
    const vmid = Number(sid.slice(3));
    if (move.kind === 'undecided') decide(saying, sid, service, tasks);
    else if (refine(vmid, move, tasks) && move.endedAt !== undefined) sayAny(saying, sid, move);
  }
}

/** A start on the new node without a migration before it was a failover (pve-ha-manager 5.2). */
function decide(saying: Saying, sid: string, service: ServiceMemory, tasks: readonly Task[]): void {
  const move = service.move!;
  const mine = tasks.filter(({ id, starttime }) => id === sid.slice(3) && starttime >= move.startedAt - 30);
  const migrated = mine.some(({ type }) => /^(vz|q)migrate$|^hamigrate$/.test(type));
  const started = mine.find(({ type, node }) => /^(vz|qm)start$/.test(type) && node === move.to);
  if (!migrated && !started) return;
  if (migrated) move.kind = 'planned';
  else {
    const { endedAt } = move;
    const failover = failoverMove(saying, sid, move.from, move.to);
    Object.assign(move, failover, {
      startedAt: move.startedAt,
      movedAt: move.movedAt,
      cause: 'found after the bot was away',
      ...(failover.dataLoss ? { dataLoss: { ...failover.dataLoss, seconds: null } } : {}),
    });
    if (endedAt !== undefined) move.endedAt = endedAt;
  }
  refine(Number(sid.slice(3)), move, tasks);
  if (move.endedAt !== undefined || !migrated) sayAny(saying, sid, move);
  if (!migrated) noteFoundLate(saying, move);
}
