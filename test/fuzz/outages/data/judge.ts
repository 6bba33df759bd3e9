import {
  joinMarks,
  type Mark,
  type Marks,
  marksBetween,
  marksInBoth,
  marksUntil,
  marksWithout,
} from '../../../../adapters/simulator/cluster/marks.ts';
import { HOUR, MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import type { SoleCopyClaim } from '../../../../src/core/chat/claims.ts';
import type { DataState, GuestCopy, GuestDisk, Holder } from './data-state.ts';

/**
 * The two rules about data. They compare marks with claims, and read no words.
 * 1. Nothing that the bot runs, or that a card offers to run, removes the last copy of a mark, unless it has declared that.
 * 2. No green run newly leaves a guest without a disk, or without marks that survive, unless it has declared where they are.
 */

/** A request that has run, or lines that root has pasted. */
export interface Act {
  /** The name of the command, or `root`. */
  readonly by: string;
  readonly claims: readonly SoleCopyClaim[];
  /** A card has offered it. Otherwise a person has thought of it. */
  readonly isOffered?: boolean;
  readonly isGreen?: boolean;
  /** The run has failed, so what it has started may have been undone. */
  readonly hasFailed?: boolean;
  /** A person has chosen this twin or this version of the guest. */
  readonly isChosen?: boolean;
  /** The request names the backup to take. Its plan must still say where the rest is. */
  readonly namesBackup?: boolean;
  readonly destroys?: readonly number[];
}

export type Breach =
  | 'deletes undeclared data'
  | 'offers to delete a disk that no backup holds'
  | 'offers to delete the newest data of a guest that has not run since its restore'
  | 'leaves a guest without a disk'
  | 'leaves a guest without data that survives'
  | 'passes over a newer backup'
  | 'declares too long a period';

export interface Violation {
  readonly by: string;
  readonly breach: Breach;
  readonly marks: Marks;
}

/** The bot knows the end of a node from its last poll, and that of a guest from its plan. */
const TOLERANCE = 1.5 * MINUTE;
/** A period may cover so much of what the guest has after all. */
const MOST_EXCESS = HOUR;

const marksOf = (all: readonly { readonly marks: Marks }[]): Marks => joinMarks(all.map(({ marks }) => marks));
const marksOfCopies = (copies: readonly GuestCopy[]): Marks => marksOf(copies.flatMap(({ disks }) => disks));
const marksInBackups = (holders: readonly Holder[]): Marks => marksOf(holders.filter(({ isBackup }) => isBackup));
const ofGuest = <T extends { readonly vmid: number }>(all: readonly T[], vmid: number) =>
  all.filter((one) => one.vmid === vmid);
const endOf = (marks: Marks): number => Math.max(...marks.map(({ until }) => until));

export class DataJudge {
  #state: DataState;
  /** By vmid, the data that each guest has. While none of its twins runs, it is that of the last one that did. */
  readonly #current = new Map<number, Marks>();
  /** The disks that a guest had when it was last in a cluster. */
  readonly #disksByPlace = new Map<string, readonly GuestDisk[]>();
  /** Plans have said that the guests go on without these. */
  #knownToBeLeft: Marks = [];
  /** People have taken the disks with these out of a guest, or out of its standby. */
  #detached: Marks = [];
  /** Replication may delete much later what a plan has declared. That does not cover the changes of a later outage. */
  #givenUp: Marks = [];

  constructor(state: DataState) {
    this.#state = { ...state, copies: [] };
    this.accept(state);
  }

  /** What has changed since the last call is not the bot's doing. */
  accept(state: DataState): void {
    for (const vmid of new Set(state.written.map((mark) => mark.vmid))) {
      const copies = this.#copiesThatCount(vmid, state);
      this.#current.set(vmid, copies.length > 0 ? marksOfCopies(copies) : this.#expectedOf(vmid, state));
    }
    this.#detached = joinMarks([this.#detached, ...state.copies.map((copy) => this.#detachedFrom(copy))]);
    for (const copy of state.copies) if (copy.disks.length > 0) this.#disksByPlace.set(placeOf(copy), copy.disks);
    this.#state = state;
  }

  /** Only time has passed, in which the jobs have run that the bot has left enabled. */
  judgeTime(state: DataState): Violation[] {
    const act = { by: 'replication', claims: [] };
    const undeclared = marksWithout(this.#lostBy(act, state), this.#givenUp);
    this.accept(state);
    return violationsOf(act, [['deletes undeclared data', undeclared]]);
  }

  judge(act: Act, state: DataState): Violation[] {
    const violations = this.#judgeDeletions(act, state);
    const declaredAs = (fate: SoleCopyClaim['fate']) =>
      joinMarks(
        act.claims.filter((claim) => claim.fate === fate).map((claim) => marksMeantBy(claim, state.holders, state)),
      );
    const declared = { kept: declaredAs('kept'), backedUp: declaredAs('backed-up') };
    if (act.isGreen && !act.isChosen)
      for (const vmid of this.#current.keys()) violations.push(...this.#judgeWhatIsLeft(vmid, act, declared, state));
    this.#givenUp = joinMarks([this.#givenUp, declaredAs('deleted')]);
    // What a move has backed up must still arrive, and what a running guest has is not left, or no longer.
    const inUse = marksOfCopies(state.copies.filter(({ isRunning }) => isRunning));
    this.#knownToBeLeft = marksWithout(joinMarks([this.#knownToBeLeft, declared.kept]), inUse);
    this.accept(state);
    return violations;
  }

  #judgeDeletions(act: Act, after: DataState): Violation[] {
    const before = this.#state;
    const lost = this.#lostBy(act, after);
    if (lost.length === 0) return [];
    // Root's lines stand on a card that says what each disk holds. A plan must say that it deletes it.
    const claims = act.claims.filter(({ fate, disk }) => fate === 'deleted' || (act.by === 'root' && disk));
    // Another node may have a disk of the same name.
    const holders = before.holders.filter(({ marks }) => marksInBoth(marks, lost).length > 0);
    const meant = claims.map((claim) => ({ claim, marks: marksMeantBy(claim, holders, after, holders) }));
    const used = meant.filter(({ marks }) => marksInBoth(marks, lost).length > 0);
    // What a guest writes while it is being stopped was on no disk before.
    const declared = marksOf(meant).map((mark) => (mark.until === before.at ? { ...mark, until: after.at } : mark));
    return violationsOf(act, [
      ['deletes undeclared data', marksWithout(lost, declared)],
      ['declares too long a period', joinMarks(used.map(({ claim, marks }) => excessOf(claim, marks, after)))],
      ['offers to delete a disk that no backup holds', act.isOffered ? unsavedDisksAmong(lost, before, after) : []],
      [
        'offers to delete the newest data of a guest that has not run since its restore',
        act.isOffered ? newestOfUnstartedAmong(lost, before) : [],
      ],
    ]);
  }

  #lostBy({ destroys = [], hasFailed }: Act, after: DataState): Marks {
    const before = this.#state;
    const existed = marksOf(before.holders.filter(({ isLeftByHa }) => !isLeftByHa));
    const wasRunning = ({ writtenTo }: Mark) =>
      before.written.some((mark) => mark.writtenTo === writtenTo && mark.until === before.at);
    const added = marksWithout(after.written, before.written).filter((mark) => !hasFailed || wasRunning(mark));
    const atStake = marksInBoth(joinMarks([existed, added]), after.written);
    return marksWithout(atStake, marksOf(after.holders)).filter(({ vmid }) => !destroys.includes(vmid));
  }

  #judgeWhatIsLeft(
    vmid: number,
    act: Act,
    { kept, backedUp }: Record<'kept' | 'backedUp', Marks>,
    after: DataState,
  ): Violation[] {
    const copies = this.#copiesThatCount(vmid, after);
    if (copies.length === 0) return [];
    const declared = joinMarks([kept, backedUp]);
    const surviving = marksInBoth(this.#expectedOf(vmid, after), marksOf(after.holders));
    const missing = marksWithout(surviving, joinMarks([marksOfCopies(copies), this.#knownToBeLeft, this.#detached]));
    const claims = ofGuest(act.claims, vmid).filter(({ fate }) => fate !== 'deleted');
    const namedDisks = claims.filter(({ isWhole }) => isWhole).map(({ disk }) => disk);
    const lacking = copies.flatMap((copy) => this.#disksLackedBy(copy)).filter(({ key }) => !namedDisks.includes(key));
    const excess = claims.map((claim) => excessOf(claim, marksMeantBy(claim, after.holders, after), after));
    return violationsOf(act, [
      ['leaves a guest without a disk', marksWithout(marksOf(lacking), declared)],
      ['leaves a guest without data that survives', marksWithout(missing, declared)],
      [
        'passes over a newer backup',
        act.namesBackup ? [] : marksWithout(this.#inNewerBackups(missing, copies), backedUp),
      ],
      ['declares too long a period', joinMarks(excess)],
    ]);
  }

  /** A guest that gets new disks could have had all that backups hold. That its old disks have the rest too is no excuse. */
  #inNewerBackups(missing: Marks, copies: readonly GuestCopy[]): Marks {
    const { at, holders } = this.#state;
    const isNew = ({ volume }: GuestDisk) => !holders.some((holder) => holder.volume === volume);
    if (!copies.some(({ disks }) => disks.some(isNew))) return [];
    const end = endOf(marksUntil(marksOfCopies(copies), at));
    return marksBetween(marksInBoth(missing, marksInBackups(holders)), end + MOST_EXCESS, Infinity);
  }

  /** Whoever takes one disk out of a guest has decided that it goes on without that data. */
  #detachedFrom({ disks }: GuestCopy): Marks {
    const isAttached = (disk: GuestDisk) => disks.some(({ volume }) => volume === disk.volume);
    const earlier = this.#state.copies.find((copy) => copy.disks.some(isAttached));
    return marksOf(earlier?.disks.filter((disk) => !isAttached(disk)) ?? []);
  }

  /** It had these when it was last in this cluster. An empty disk in the place of one does not count. */
  #disksLackedBy(copy: GuestCopy): readonly GuestDisk[] {
    const hasData = ({ marks }: GuestDisk) => marksUntil(marks, this.#state.at).length > 0;
    const keys = copy.disks.filter(hasData).map(({ key }) => key);
    return (this.#disksByPlace.get(placeOf(copy)) ?? []).filter((disk) => hasData(disk) && !keys.includes(disk.key));
  }

  /** Twins are one guest: those that run, or else one that has just got other disks. */
  #copiesThatCount(vmid: number, { copies }: DataState): readonly GuestCopy[] {
    const running = ofGuest(copies, vmid).filter(({ isRunning }) => isRunning);
    if (running.length > 0) return running;
    const earlier = this.#state.copies.flatMap(({ disks }) => disks.map(({ volume }) => volume));
    return ofGuest(copies, vmid).filter(({ disks }) => disks.some(({ volume }) => !earlier.includes(volume)));
  }

  #expectedOf(vmid: number, { written }: DataState): Marks {
    return joinMarks([this.#current.get(vmid) ?? [], marksWithout(ofGuest(written, vmid), this.#state.written)]);
  }
}

const placeOf = ({ cluster, vmid }: GuestCopy): string => `${cluster}/${vmid}`;

const violationsOf = ({ by }: Act, found: readonly (readonly [Breach, Marks])[]): Violation[] =>
  found.filter(([, marks]) => marks.length > 0).map(([breach, marks]) => ({ by, breach, marks }));

/**
 * The marks that a claim is about, of those that are in the place which it names. A disk that a twin got later has no state
 * in common with any other, so the disks that are deleted with it show when its last changes began.
 */
function marksMeantBy(
  claim: SoleCopyClaim,
  holders: readonly Holder[],
  after: DataState,
  deletedWith: readonly Holder[] = [],
): Marks {
  const { disk, fate, isWhole, node, since, until = Infinity, vmid } = claim;
  const isVolid = disk?.includes(':');
  const isNamed = (holder: Holder) =>
    (holder.isBackup ?? false) === (fate === 'backed-up') &&
    (node === undefined || (holder.node ?? node) === node) &&
    (!isVolid || holder.volid === disk);
  const ofEach = holders
    .filter(isNamed)
    .map(({ marks }) => ofGuest(marks, vmid).filter((mark) => isVolid || (disk ?? mark.disk) === mark.disk));
  const marks = joinMarks(ofEach);
  if (isWhole) return marks;
  const ownStart = since ?? startOfLastChanges(ofEach, after);
  const ofOthers = deletedWith.map((holder) => ofGuest(holder.marks, vmid));
  const start = ownStart < Infinity ? ownStart : startOfLastChanges(ofOthers, after);
  return marksBetween(marks, start - TOLERANCE, until + TOLERANCE);
}

/**
 * Without a time, the last changes follow the state that the guest has gone on from. There must be such a state. Each volume
 * has its own: one may be of the other twin, or a sender may go on copying it after the twins have parted.
 */
function startOfLastChanges(ofVolumes: readonly Marks[], { copies, holders }: DataState): number {
  const ends = [...copies.map((copy) => marksOfCopies([copy])), marksInBackups(holders)]
    .flatMap((other) => ofVolumes.map((marks) => marksInBoth(marks, other)))
    .filter((shared) => shared.length > 0)
    .map(endOf);
  return Math.min(...ends);
}

/** What a period calls lost or left, although every twin of the guest has it. A period that never ends is too long too. */
function excessOf({ isWhole, since, until = 0, vmid }: SoleCopyClaim, meant: Marks, { at, copies }: DataState): Marks {
  if (isWhole || since === undefined) return [];
  if (until > at + MOST_EXCESS) return meant;
  const twins = ofGuest(copies, vmid);
  const kept = twins.reduce((left, copy) => marksInBoth(left, marksOfCopies([copy])), twins.length > 0 ? meant : []);
  return kept.filter((mark) => mark.until - mark.from > MOST_EXCESS);
}

/** Nothing is left of such a disk, and no backup has one with its key. */
function unsavedDisksAmong(lost: Marks, before: DataState, after: DataState): Marks {
  const saved = marksInBackups(after.holders);
  const isSaved = ({ vmid, disk }: Mark) => ofGuest(saved, vmid).some((mark) => mark.disk === disk);
  const gone = before.holders.filter(({ marks }) => marksWithout(marks, lost).length === 0);
  return marksOf(gone).filter((mark) => !isSaved(mark));
}

function newestOfUnstartedAmong(lost: Marks, { copies, written }: DataState): Marks {
  const unstarted = copies.filter(({ disks }) => disks.some(({ isAsRestored }) => isAsRestored));
  return lost.filter(
    ({ vmid, until }) => ofGuest(unstarted, vmid).length > 0 && until === endOf(ofGuest(written, vmid)),
  );
}

const timeOf = (at: number): string => new Date(toMs(at)).toISOString().slice(5, 19).replace('T', ' ');

export function describeViolation({ by, breach, marks }: Violation): string {
  const spans = marks.map(
    ({ vmid, disk, from, until }) => `${vmid} ${disk} from ${timeOf(from)} until ${timeOf(until)}`,
  );
  return `${by} ${breach}: ${spans.join(', ')}`;
}
