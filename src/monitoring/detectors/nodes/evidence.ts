import { MINUTE } from '../../../core/basics/time-units.ts';
import type { HaManagerAnswer, LrmRow, MembershipAnswer } from '../ha/answers.ts';
import { type HaContext, type HaMemory, type NodeMemory, secondsSinceSignOfLife } from '../ha/memory.ts';

/** Collects what each source says of each node and when, and weighs whether the node is away. Lengths are seconds. */

/** An LRM that wrote longer ago than this is silent. */
const SILENT_AFTER = 40;
/** For this long after a pause between trusted answers, silence proves nothing. */
const GRACE_AFTER_PAUSE = 30;
/** The timestamp of an LRM may reach the bot this much later than in its round. */
const STAMP_DELAY = 5;
/** A timestamp that changed between two polls at most this far apart was written just now. */
const MAX_POLL_GAP = 25;
/** A node that the others miss is asked itself every 20 s, so its answer counts for this long. */
const ANSWER_VALID_FOR = MINUTE;
/** In a longer gap in monitoring, a node may have booted, run its guests and failed again. */
const LONG_GAP = 3 * MINUTE;
/** The clocks of a node and the bot may seem to differ by this much through rounding and delays alone. */
const CLOCK_JITTER = 2;
/** The member list may still call a node online this long after its LRM last wrote, although it has died since. */
const MEMBER_LIST_LAG = 15;
/** A sign of life up to this long after a node reported its loss of quorum may stem from before that loss. */
const CUT_OFF_LAG = 5;

export function ensureNodeMemory(memory: HaMemory, name: string): NodeMemory {
  memory.nodes[name] ??= {};
  return memory.nodes[name];
}

/** HA lists a removed node for another hour, so its rows count as members only in a recording without the member list. */
export function memberMemory(memory: HaMemory, name: string): NodeMemory | undefined {
  return memory.hasMemberList ? memory.nodes[name] : ensureNodeMemory(memory, name);
}

/** Reads the row of a node's LRM, the HA service that writes a timestamp and its mode every few seconds. */
export function seeLrm(memory: HaMemory, lrm: LrmRow, at: number): void {
  const node = memberMemory(memory, lrm.node);
  if (!node) return;
  const { timestamp, mode } = lrm;
  if (timestamp !== undefined && isNewStamp(timestamp, node.stamp)) seeNewStamp(node, lrm, timestamp, at);
  else if (mode !== 'active') setMode(node, mode, at);
  node.lookedAt = at;
}

/** A new timestamp shows that the node was alive then. */
function seeNewStamp(node: NodeMemory, { mode, state, masked }: LrmRow, timestamp: number, at: number): void {
  // Only a long jump is a return: the last timestamp before its death may reach a slow client late, too.
  const isBackFromSilence = node.stamp !== undefined && Math.abs(timestamp - node.stamp) > SILENT_AFTER;
  updateSkew(node, timestamp, at);
  const aliveAt = timestamp + (node.skew ?? 0);

  const outage = node.open;
  if (outage) {
    const hasReturned = outage.kind === 'node-lost' && isBackFromSilence && aliveAt > (outage.noticedAt ?? 0);
    if (hasReturned) outage.diedAt ??= node.alive;
    outage.lacksLock = state === 'wait_for_agent_lock' || undefined;
  }
  node.stamp = timestamp;
  node.alive = aliveAt;
  node.movedAt = at;

  // A masked status still names maintenance and disarm while they last. Any other mode ends with a return.
  const wouldStillBeNamed = node.mode === 'maintenance' || node.mode === 'disarm';
  const hasModeEnded = masked && (isBackFromSilence || wouldStillBeNamed);
  setMode(node, hasModeEnded ? 'active' : mode, at);
}

/** A timestamp that is much older than the known one is new as well: the node's clock was put back. */
const isNewStamp = (timestamp: number, known: number | undefined): boolean =>
  known === undefined || timestamp > known || timestamp < known - MINUTE;

/** The node's clock may be wrong. Where it and the bot's cannot both be right, the bot's counts. */
function updateSkew(node: NodeMemory, timestamp: number, at: number): void {
  const { skew = 0, lookedAt } = node;
  const age = at - timestamp;
  const isFromTheFuture = age < skew - CLOCK_JITTER;
  if (isFromTheFuture) node.skew = age;
  if (node.stamp === undefined || lookedAt === undefined) return;
  const pollGap = at - lookedAt;
  const wroteJustNow = pollGap >= 0 && pollGap <= MAX_POLL_GAP;
  if (wroteJustNow && age > skew + pollGap + STAMP_DELAY) node.skew = age;
}

function setMode(node: NodeMemory, mode: string | undefined, at: number): void {
  if (!mode || mode === node.mode) return;
  node.mode = mode;
  node.modeAt = at;
}

/** Converts a time of that node to the bot's clock. Each node stamps its HA state, replication and tasks by its own. */
export function toBotClock({ nodes }: HaMemory, node: string | undefined, time: number): number {
  return time + (nodes[node ?? '']?.skew ?? 0);
}

function noteListed(node: NodeMemory, at: number): void {
  if (at - (node.listedAt ?? node.onlineAt ?? at) > LONG_GAP) node.gapEndedAt = at;
  node.listedAt = at;
}

export function seeMemberStatus(memory: HaMemory, { nodes: members }: MembershipAnswer, at: number): void {
  if (members.length === 0) return;
  memory.hasMemberList = true;
  for (const { name, online } of members) {
    const node = ensureNodeMemory(memory, name);
    noteListed(node, at);
    node.online = online;
    node.onlineAt = at;
    if (online) node.lastOnline = at;
    if (online && node.missedAt) delete node.missedAt;
    if (node.missed) delete node.missed;
  }
  const memberNames = new Set(members.map(({ name }) => name));
  for (const [name, node] of Object.entries(memory.nodes)) {
    if (!memberNames.has(name)) node.missed = (node.missed ?? 0) + 1;
  }
}

export function seeMembersWithoutQuorum({ nodes }: HaMemory, { nodes: members }: MembershipAnswer, at: number): void {
  for (const { name, online } of members) {
    const node = nodes[name];
    if (!node) continue;
    noteListed(node, at);
    node.missedAt = online ? undefined : (node.missedAt ?? at);
  }
}

export function seeManagerNodeStates(memory: HaMemory, manager: HaManagerAnswer, at: number): void {
  const { timestamp } = manager;
  const writtenAt = timestamp === undefined ? at : toBotClock(memory, memory.master?.node, timestamp);
  const lrmByNode = new Map(manager.lrms.map((lrm) => [lrm.node, lrm]));
  for (const [name, state] of manager.nodes) {
    const node = memberMemory(memory, name);
    if (!node) continue;
    if (node.state !== state) node.stateSince = Math.min(writtenAt, at);
    node.state = state;
    node.stateAt = at;
    node.requested = manager.requested.includes(name);
    // The manager's file keeps the mode that the status text hides behind `old timestamp`.
    const lrm = lrmByNode.get(name);
    if (lrm) seeLrm(memory, lrm, at);
  }
}

/** The node itself was asked. It has answered, taken no connection, or said that it has no quorum. */
export function seeNodeOwnAnswer(
  memory: HaMemory,
  name: string,
  status: number,
  quorate: boolean | undefined,
  at: number,
) {
  const node = memory.nodes[name];
  if (!node) return;
  const wasSilent = node.refusedAt !== undefined;
  if (status > 0) noteAnswer(node, at);
  else noteNoConnection(node, at);
  if (quorate === false) noteNoQuorum(node, wasSilent, at);
  if (quorate === true && !node.open) forgetCutOff(node);
}

function noteAnswer(node: NodeMemory, at: number): void {
  node.answeredAt = at;
  delete node.refusedAt;
}

/** A node that had lost quorum and now is silent may have been reset by its watchdog. */
function noteNoConnection(node: NodeMemory, at: number): void {
  node.refusedAt ??= at;
  if (node.cutSince !== undefined) node.cutSilent = true;
}

/** Its guests are known to have run only for as long as it has answered without a break. */
function noteNoQuorum(node: NodeMemory, wasSilent: boolean, at: number): void {
  if (wasSilent && node.open) node.cutSilent = true;
  node.cutSince ??= at;
  if (!node.cutSilent) node.cutUntil = at;
  // If the others have no quorum either, the whole cluster has lost it, and this node is not cut off from it.
  if (node.othersQuorate) node.cut = true;
}

/** Some node has answered with quorum. A node that has had none until now is cut off, if it goes on saying so. */
export function noteOthersQuorate({ nodes }: HaMemory): void {
  for (const node of Object.values(nodes)) {
    if (node.cutSince !== undefined) node.othersQuorate = true;
  }
}

export function forgetCutOff(node: NodeMemory): void {
  delete node.cutSince;
  delete node.cutUntil;
  delete node.othersQuorate;
  delete node.cut;
  delete node.cutSilent;
}

/** The node still answers, and says that it has no quorum. Its guests may run. */
export function isCutOff({ cutSince, answeredAt, refusedAt }: NodeMemory, at: number): boolean {
  return cutSince !== undefined && refusedAt === undefined && at - (answeredAt ?? 0) <= ANSWER_VALID_FOR;
}

export interface AbsenceEvidence {
  readonly isAway: boolean;
  /** More than the silence of its LRM shows that it is away. */
  readonly isProven: boolean;
  /** The seconds since its last sign of life. */
  readonly silentFor: number;
  /** The time of the newest evidence that it is alive, or 0 without any. */
  readonly seenAliveAt: number;
  /** The time of the newest evidence that it is away, or 0 without any. */
  readonly seenAwayAt: number;
}

export const isGivenUpByHa = ({ state }: NodeMemory) => state === 'unknown' || state === 'fence';

/** After a pause, in which there was no quorum anywhere or the bot was away, what is remembered proves nothing yet. */
export const isGraceOver = ({ at, memory }: HaContext): boolean => at - (memory.resumedAt ?? 0) >= GRACE_AFTER_PAUSE;

/** Weighs the evidence that a node is alive against the evidence that it is away. The newer one wins. */
export function weighAbsence(node: NodeMemory, context: HaContext): AbsenceEvidence {
  const seenAliveAt = newestSignOfLife(node);
  const seenAwayAt = newestSignOfAbsence(node);
  const isReportedAway = seenAwayAt > seenAliveAt;
  const silentFor = secondsSinceSignOfLife(node, context);
  const { online, onlineAt, alive = 0, cut, cutSince, refusedAt = 0 } = node;
  const isOnlineAfterLastStamp = online === true && onlineAt !== undefined && onlineAt > alive + MEMBER_LIST_LAG;
  const isSilent = silentFor > SILENT_AFTER && !isOnlineAfterLastStamp && isGraceOver(context);
  const hasNoSignSinceCut = cutSince !== undefined && seenAliveAt <= cutSince + CUT_OFF_LAG;
  const isStillCut = cut === true && hasNoSignSinceCut && !isOnlineAfterLastStamp;
  const takesNoConnection = refusedAt > seenAliveAt;
  return {
    isAway: isReportedAway || isSilent || isStillCut,
    isProven: isReportedAway || isStillCut || takesNoConnection,
    silentFor,
    seenAliveAt,
    seenAwayAt,
  };
}

function newestSignOfLife({ movedAt = 0, alive = 0, online, onlineAt = 0, state, stateSince = 0 }: NodeMemory): number {
  // What it wrote proves that it lived then, not when the bot read it: it may have died in between.
  const wroteAt = Math.min(movedAt, alive);
  return Math.max(0, wroteAt, online ? onlineAt : 0, state === 'online' ? stateSince : 0);
}

function newestSignOfAbsence({ online, onlineAt = 0, state, stateAt = 0, stateSince = 0 }: NodeMemory): number {
  // HA keeps `fence` until it has fenced the node, also when that is back. So only the start of this state counts.
  const fenceSince = state === 'fence' ? stateSince : 0;
  return Math.max(0, fenceSince, online === false ? onlineAt : 0, state === 'unknown' ? stateAt : 0);
}
