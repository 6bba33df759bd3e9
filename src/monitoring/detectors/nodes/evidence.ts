import type { ClusterStatus, HaManager, LrmRow } from '../ha/answers.ts';
import { ageOf, type HaMemory, type NodeMemory, type Saying } from '../ha/memory.ts';

/** What is known of each node, from whom, and since when; and whether it is away. */

/** An LRM that wrote longer ago is silent. */
const SILENT = 40;
/** How long after a pause between trusted answers silence proves nothing. */
const PAUSE = 30;

export function nodeOf(memory: HaMemory, node: string): NodeMemory {
  memory.nodes[node] ??= {};
  return memory.nodes[node];
}

/** How much later than in its round an LRM's stamp may reach us, in seconds. */
const LATE = 5;

/** The LRM's stamp moved: the node lived then. Its clock may be wrong; ours rules when the two cannot both be right. */
export function seeLrm(memory: HaMemory, { node: name, mode, masked, timestamp }: LrmRow, at: number): void {
  const node = nodeOf(memory, name);
  const gap = node.lookedAt === undefined ? undefined : at - node.lookedAt;
  if (timestamp !== undefined && (node.stamp === undefined || timestamp > node.stamp || timestamp < node.stamp - 60)) {
    // It wrote again after a silence; the last stamp before its death may reach a slow client late, too.
    const again = node.stamp !== undefined && Math.abs(timestamp - node.stamp) > SILENT;
    if (node.open?.kind === 'node-lost' && again) node.open.diedAt ??= node.alive!;
    const age = at - timestamp;
    const wroteJustNow = node.stamp !== undefined && gap !== undefined && gap >= 0 && gap <= 25;
    const skew = node.skew ?? 0;
    if (age < skew - 2 || (wroteJustNow && age > skew + gap + LATE)) node.skew = age;
    node.stamp = timestamp;
    node.alive = timestamp + (node.skew ?? 0);
    node.movedAt = at;
    const over = masked && (again || node.mode === 'maintenance' || node.mode === 'disarm');
    setMode(node, over ? 'active' : mode, at);
  } else if (mode && mode !== 'active') setMode(node, mode, at);
  if (gap !== 0) node.lookedAt = at;
}

function setMode(node: NodeMemory, mode: string | undefined, at: number): void {
  if (!mode || mode === node.mode) return;
  node.mode = mode;
  node.modeAt = at;
}

/** What that node's clock called so: each node stamps by its own, its HA state, its replication and its tasks. */
export function byOurClock({ nodes }: HaMemory, node: string | undefined, time: number): number {
  return time + (nodes[node ?? '']?.skew ?? 0);
}

export function seeStatus(memory: HaMemory, { nodes }: ClusterStatus, at: number): void {
  if (nodes.length === 0) return;
  for (const { name, online } of nodes) {
    const node = nodeOf(memory, name);
    node.online = online;
    node.onlineAt = at;
    if (online) node.lastOnline = at;
    if (node.missed) delete node.missed;
  }
  const there = new Set(nodes.map(({ name }) => name));
  for (const name in memory.nodes) {
    if (there.has(name)) continue;
    const node = memory.nodes[name]!;
    node.missed = (node.missed ?? 0) + 1;
  }
}

export function seeManager(memory: HaMemory, manager: HaManager, at: number): void {
  const told = manager.timestamp === undefined ? at : byOurClock(memory, memory.master?.node, manager.timestamp);
  const lrms = new Map(manager.lrms.map((one) => [one.node, one]));
  for (const [name, state] of manager.nodes) {
    const node = nodeOf(memory, name);
    if (node.state !== state) node.stateSince = Math.min(told, at);
    node.state = state;
    node.stateAt = at;
    node.requested = manager.requested.includes(name);
    // The manager file keeps the mode that the display hides behind `old timestamp`.
    const lrm = lrms.get(name);
    if (lrm) seeLrm(memory, lrm, at);
  }
}

/** The node itself was asked: it answered, refused, or said that it has no quorum. */
export function seeAsked(memory: HaMemory, name: string, status: number, quorate: boolean | undefined, at: number) {
  const known = memory.nodes[name];
  if (!known) return;
  if (status > 0) {
    known.answeredAt = at;
    delete known.refusedAt;
  } else {
    known.refusedAt ??= at;
    if (known.cutSince !== undefined) known.cutSilent = true;
  }
  if (quorate === false) {
    known.cutSince ??= at;
    if (known.othersQuorate) known.cut = true;
  }
  if (quorate === true && !known.open) {
    forgetCut(known);
  }
}

/** A quorate answer: who has had no quorum until now is cut off, if it goes on saying so. */
export function seeQuorate({ nodes }: HaMemory): void {
  for (const name in nodes) if (nodes[name]!.cutSince !== undefined) nodes[name]!.othersQuorate = true;
}

export function forgetCut(node: NodeMemory): void {
  delete node.cutSince;
  delete node.othersQuorate;
  delete node.cut;
  delete node.cutSilent;
}

/** Seconds; a node that the others miss is asked itself every 20 s. */
const ANSWERED = 60;

/** It still answers, and says that it has no quorum: its guests may run. */
export function isCutOff({ cutSince, answeredAt, refusedAt }: NodeMemory, at: number): boolean {
  return cutSince !== undefined && refusedAt === undefined && at - (answeredAt ?? 0) <= ANSWERED;
}

export interface Absence {
  readonly away: boolean;
  /** By more than silence. */
  readonly sure: boolean;
  readonly age: number;
  /** The newest evidence of life, and of absence. */
  readonly on: number;
  readonly off: number;
}

export const isGone = ({ state }: NodeMemory) => state === 'unknown' || state === 'fence';

/** Evidence against evidence, the newer one wins. */
export function absence(node: NodeMemory, saying: Saying): Absence {
  // HA keeps `fence` until it has fenced the node, also when that is there again.
  const goneAt = node.state === 'fence' ? node.stateSince! : node.stateAt!;
  const off = Math.max(node.online === false ? node.onlineAt! : 0, isGone(node) ? goneAt : 0);
  const on = Math.max(
    node.online ? node.onlineAt! : 0,
    // What it wrote proves that it lived then, not when we read it: it may have died in between.
    Math.min(node.movedAt ?? 0, node.alive ?? 0),
    node.state === 'online' ? (node.stateSince ?? 0) : 0,
  );
  const age = ageOf(node, saying);
  const saysOnline = node.online === true && node.onlineAt! > (node.alive ?? 0) + 15;
  // After a pause (no quorum anywhere, or the bot was away) old stamps prove nothing yet.
  const settled = saying.at - (saying.memory.resumedAt ?? 0) >= PAUSE;
  const silent = age > SILENT && !saysOnline && settled;
  const cut = node.cut === true && on <= node.cutSince! + 5 && !saysOnline;
  const refused = (node.refusedAt ?? 0) > on;
  return { away: off > on || silent || cut, sure: off > on || cut || refused, age, on, off };
}
