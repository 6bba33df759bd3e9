import type { News } from '../../../core/news.ts';
import { ageOf, type Move, type NodeMemory, type NodeTrouble, type Saying, type ServiceMemory } from '../ha/memory.ts';
import { hasFailed, leave, sayBack } from './back.ts';
import { type Absence, absence, isGone, nodeOf } from './evidence.ts';
import { seeGuests } from './guests.ts';
import { sayTrouble } from './news.ts';

/** Which node lives, and what kind of absence it is. */

/** Absent longer, with evidence: lost. HA gives a node up at the same time. */
const LOST = 60;
/** Only silent so long, with nobody else to ask: lost as well. */
const LOST_UNASKED = 180;
/** Seconds after which what the LRMs last wrote was read too long ago to count somebody's silence from. */
const LOOKED = 30;
/** A reboot that takes longer will not come back by itself. */
const REBOOT = 900;
/** A failover that was found late stays open so long: an alert that ends at once is posted nowhere. */
const FOUND_LATE = 600;

/** What each node's state has become; says what is new. */
export function judgeNodes(saying: Saying): void {
  const { nodes } = saying.memory;
  for (const name of Object.keys(nodes).sort()) {
    const node = nodes[name]!;
    if (!node.open && node.unsolved && isSolved(saying, name, node)) sayBack(saying, name, node, node.unsolved);
    if (node.open) follow(saying, name, node);
    else begin(saying, name, node);
    if ((node.missed ?? 0) >= 2) forget(saying, name, node);
  }
}

function isSolved(saying: Saying, name: string, { unsolved, backAt = 0 }: NodeMemory): boolean {
  if (hasFailed(saying, name)) return false;
  if (!unsolved?.isFoundLate) return true;
  return Math.abs(saying.at - backAt) >= FOUND_LATE && !Object.values(saying.memory.services).some(isHeld(name));
}

/** The node of this failover failed and returned while nobody looked. Its alert learns that it is up, and can end. */
export function noteFoundLate(saying: Saying, { from, startedAt, rescue = [] }: Move): void {
  const node = nodeOf(saying.memory, from);
  if (node.open) return;
  const trouble = node.unsolved ?? {
    kind: 'node-lost',
    startedAt,
    said: 'found late',
    isFoundLate: true,
    guests: [],
    stillDown: [],
    movedStopped: [],
    rescue: [],
    moved: 0,
  };
  trouble.moved += 1;
  trouble.rescue.push(...rescue);
  if (!node.unsolved) sayBack(saying, from, node, trouble, true);
}

function begin(saying: Saying, name: string, node: NodeMemory): void {
  const { away } = absence(node, saying);
  const { at } = saying;
  const asked = node.state === 'maintenance' && (node.backAt === undefined || node.stateAt! > node.backAt + 30);
  if (node.mode === 'maintenance' || asked) {
    open(saying, name, node, 'node-maintenance', Math.min(at, node.modeAt ?? node.stateSince ?? at));
    node.evacuated ??= {};
    delete node.movedBack;
  } else if (node.mode === 'shutdown') open(saying, name, node, 'node-shutdown', node.modeAt ?? at);
  else if (away && node.mode === 'restart') open(saying, name, node, 'node-reboot', node.modeAt ?? at);
  else if (away && isOrdered(saying, name, node)) open(saying, name, node, 'node-shutdown', node.stoppedAll!);
  else if (away) open(saying, name, node, 'node-lost', node.alive ?? node.lastOnline ?? at);
  else return;
  follow(saying, name, node);
}

function open(saying: Saying, name: string, node: NodeMemory, kind: NodeTrouble['kind'], startedAt: number) {
  // Another outage is another incident.
  if (node.unsolved) sayBack(saying, name, node, node.unsolved, false);
  node.open = {
    kind,
    startedAt,
    guests: [],
    early: true,
    stillDown: [],
    movedStopped: [],
    rescue: [],
    moved: 0,
  };
  seeGuests(saying, name, node.open);
}

/** The node's open trouble; opened when HA takes a service from a node of which nothing was told yet. */
export function openLost(saying: Saying, name: string): NodeTrouble {
  const node = nodeOf(saying.memory, name);
  if (!node.open) {
    const kind = node.mode === 'shutdown' ? 'node-shutdown' : 'node-lost';
    open(saying, name, node, kind, node.alive ?? node.lastOnline ?? saying.at);
  } else if (node.open.kind === 'node-maintenance') loseInMaintenance(saying, name, node);
  return node.open!;
}

function loseInMaintenance(saying: Saying, name: string, node: NodeMemory): void {
  const { said } = node.open!;
  open(saying, name, node, 'node-lost', node.alive ?? node.lastOnline ?? saying.at);
  Object.assign(node.open!, { said, cause: 'it was in maintenance, but not empty yet', confirmed: true });
}

export const isFenced = ({ crm }: ServiceMemory) => crm === 'fence' || crm === 'recovery';

/** Whether HA still has to take a guest from that node, or to get it to run elsewhere. */
const isHeld = (name: string) => (service: ServiceMemory) => {
  const { node, move, request } = service;
  if (node === name) return isFenced(service);
  const unfinished = move?.kind === 'failover' && move.from === name && !move.failed && move.endedAt === undefined;
  return unfinished && (request ?? 'started') === 'started';
};

/** Whether guests that should run were still on the node when it had been silent for long. */
function diedWithGuests({ memory, clusterNow }: Saying, node: NodeMemory, services: readonly ServiceMemory[]): boolean {
  const silent = ageOf(node, { at: memory.currentAt ?? 0, clusterNow }) >= LOST;
  return services.some(
    (service) =>
      isFenced(service) ||
      (silent && !/^(error|freeze)$/.test(service.crm ?? '') && (service.request ?? 'started') === 'started'),
  );
}

function follow(saying: Saying, name: string, node: NodeMemory): void {
  const { at, memory } = saying;
  const services = Object.values(memory.services).filter((service) => service.node === name);
  if (node.open!.kind === 'node-maintenance' && diedWithGuests(saying, node, services))
    loseInMaintenance(saying, name, node);
  const trouble = node.open!;
  if (trouble.early) seeGuests(saying, name, trouble);
  const absent = absence(node, saying);
  if (trouble.diedAt && !absent.away) trouble.up ??= at;
  else delete trouble.up;
  if (absent.away) {
    // It was there again since it was fenced, so its guests may run.
    if ((node.alive ?? 0) > (trouble.fencedAt ?? Number.POSITIVE_INFINITY)) {
      delete trouble.fencedAt;
      delete trouble.fenceSince;
    }
    // Its last stamp may reach us after the first sign of its absence.
    if (trouble.kind === 'node-lost' && !trouble.diedAt && node.alive !== undefined) trouble.startedAt = node.alive;
    trouble.wasAway = true;
    if (isGone(node)) trouble.at = node.stateSince!;
    else if (absent.off > absent.on) trouble.at ??= absent.off;
  }
  if (node.state === 'fence' || services.some(({ crm }) => crm === 'fence')) trouble.fenceSince ??= at;
  if (trouble.kind === 'node-lost') rename(saying, name, node, trouble);
  const held = Object.values(memory.services).some(isHeld(name));
  if (!held && over(node, trouble, absent, services)) {
    if (trouble.kind === 'node-reboot') leave(saying, name, node, 'node-reboot');
    else if (trouble.kind === 'node-maintenance') leave(saying, name, node, 'node-back-from-maintenance');
    else sayBack(saying, name, node, trouble);
    return;
  }
  deepen(saying, node, trouble, absent);
  sayTrouble(saying, name, node, trouble);
}

const PLANNED = { restart: 'node-reboot', shutdown: 'node-shutdown', maintenance: 'node-maintenance' } as const;

/** Seconds between the end of `stopall` and the last sign of life: what else has to end takes its time. */
const GOODBYE = 300;

/** Without HA on it nothing says that a node shuts down or reboots, but Proxmox stops all its guests first. */
function isOrdered({ memory }: Saying, name: string, node: NodeMemory): boolean {
  const { stoppedAll, alive = 0, lastOnline = 0, backAt = 0 } = node;
  if (stoppedAll === undefined || stoppedAll <= backAt || Math.max(alive, lastOnline) - stoppedAll > GOODBYE)
    return false;
  return !Object.values(memory.services).some((one) => one.node === name && (one.request ?? 'started') === 'started');
}

/** The LRM said goodbye, or `stopall` ran, and we heard it late. */
function rename(saying: Saying, name: string, node: NodeMemory, trouble: NodeTrouble): void {
  const kind =
    PLANNED[node.mode as keyof typeof PLANNED] ?? (isOrdered(saying, name, node) ? 'node-shutdown' : undefined);
  if (!kind || trouble.cause) return;
  trouble.kind = kind;
  trouble.startedAt = Math.min(node.modeAt ?? trouble.startedAt, trouble.startedAt);
  trouble.instead = ['node-lost'];
}

function over(node: NodeMemory, { kind, startedAt, wasAway }: NodeTrouble, absent: Absence, services: ServiceMemory[]) {
  if (absent.away) return false;
  switch (kind) {
    case 'node-lost':
      return absent.on > absent.off && (node.stamp === undefined || node.alive! > startedAt);
    case 'node-reboot':
      return wasAway === true && absent.on > absent.off && services.every(settledAgain);
    case 'node-shutdown':
      return node.mode !== 'shutdown';
    case 'node-maintenance':
      // Whoever reboots or powers off a node in maintenance has not ended that.
      return (
        !/^(maintenance|restart|shutdown)$/.test(node.mode ?? '') &&
        !(node.state === 'maintenance' && node.stateAt! > (node.modeAt ?? 0))
      );
  }
}

function settledAgain({ state, request }: ServiceMemory): boolean {
  return state === 'started' || state === 'error' || (request ?? 'started') !== 'started';
}

/** What makes it worse, or says why. */
function deepen(saying: Saying, node: NodeMemory, trouble: NodeTrouble, absent: Absence): void {
  const { at } = saying;
  const gone = Math.max(absent.age, at - (node.lastOnline ?? trouble.startedAt));
  switch (trouble.kind) {
    case 'node-lost':
      // A slow client has its last stamp still to read in this look.
      if (at - (node.lookedAt ?? at) >= LOOKED) break;
      if (
        trouble.fenceSince !== undefined ||
        (at - trouble.startedAt >= (absent.sure ? LOST : LOST_UNASKED) && gone >= LOST)
      )
        trouble.confirmed = true;
      break;
    case 'node-reboot':
      if (!absent.away || at - trouble.startedAt <= REBOOT) break;
      trouble.kind = 'node-lost';
      trouble.cause = 'did not come back from its reboot';
      trouble.confirmed = true;
      break;
    case 'node-maintenance':
      if (node.requested) trouble.cause ??= 'crm-command node-maintenance enable';
      else if (absent.off > absent.on) trouble.cause ??= 'shutdown with policy migrate';
      break;
  }
}

/** No longer a member: whatever was open ends, without proof of anything. */
function forget(saying: Saying, name: string, node: NodeMemory): void {
  const trouble = node.open ?? node.unsolved;
  if (trouble) {
    saying.say({
      kind: 'node-back',
      severity: 'info',
      incident: `node/${name}`,
      phase: 'ends',
      unseen: true,
      node: name,
      at: saying.at,
      startedAt: trouble.startedAt,
      endedAt: saying.at,
      text: `${name} is no longer a member of the cluster`,
      facts: { removed: true, ...(saying.memory.aftermath?.[name] ? { followed: true } : {}) },
    } satisfies Omit<News, 'cluster'>);
  }
  delete saying.memory.nodes[name];
}
