import type { GuestName } from '../alerts/news.ts';
import { MINUTE } from '../basics/time-units.ts';
import type { CardText } from '../chat/card.ts';
import type { Claim, LossClaim } from '../chat/claims.ts';
import { cardText, cardTextAsString, cardTextParts } from './card-text.ts';
import { formatAge, formatUpperBound } from './format.ts';
import { guestPart, guestsPart, joinText, vmidAndName } from './parts.ts';
import { MAX_NAMED, namesOfGuests, stated } from './stated.ts';

/**
 * A card about many guests has one row for each outcome, and not one for each guest. What is special about a guest goes
 * to Details, so a new case adds a `why` and no sentence on the card.
 */

/** `on` is the node that has the guest, or will have it. Lengths of time are in seconds. */
export type Outcome =
  /** `age` and `time` are those of the copy from which it starts. Without them, the row says that they are unknown. */
  | {
      readonly is: 'will-start';
      readonly from: keyof typeof COPIES | 'shared-storage' | 'own-disks';
      readonly age?: number;
      readonly time?: string;
    }
  /** Nobody knows what a run has done with it. */
  | { readonly is: 'unknown' }
  /** Unless it has failed, the run has ended before its turn, or during it. */
  | { readonly is: 'not-recovered'; readonly hasFailed?: boolean }
  | Readonly<{ is: 'did-not-start'; on?: string; wasRestored?: boolean }>
  /** Nothing is under way that would start it. `until` names the node whose return would. */
  | { readonly is: 'stays-down'; readonly until?: string }
  /** For a card that only reports, and does not know what comes next. */
  | { readonly is: 'down'; readonly since?: CardText }
  | { readonly is: 'left-to-ha'; readonly isDoubted: boolean }
  | Readonly<{ is: 'starting'; on?: string }>
  /** Without a claim, the loss is unknown. With `mayNotRun`, the row says nothing of the present. */
  | Readonly<{ is: 'runs-with-loss'; on?: string; loss: readonly LossClaim[]; mayNotRun?: boolean }>
  | Readonly<{ is: 'runs'; on?: string }>
  /** Its recovery has failed, and it was started from its own disks again. */
  | Readonly<{ is: 'runs-at-home'; on: string }>
  | { readonly is: 'moves'; readonly as: 'offline'; readonly downtime?: number }
  | { readonly is: 'moves'; readonly as: 'running' | 'stopped' }
  | Readonly<{ is: 'stays'; on: string }>;

export interface GuestOutcome {
  readonly guest: GuestName;
  readonly outcome: Outcome;
  /** A short sentence or an error. It ends the row if all its guests share it, and otherwise goes to Details. */
  readonly cause?: CardText;
  /** Reasons, volumes and other ways, which only Details shows. */
  readonly why?: CardText;
  /** What the row states about the guest, besides its loss. */
  readonly claims?: readonly Claim[];
}

export interface OutcomeRows {
  readonly lines: readonly CardText[];
  readonly details: readonly CardText[];
}

/** The sources that may lack a guest's last changes, in the words for one guest and for several. */
const COPIES = {
  backup: ['a backup', 'backups'],
  replica: ['a replica', 'replicas'],
  standby: ['a standby', 'standbys'],
  'old-disks': ['its old disks', 'their old disks'],
} as const;

const ORDER: readonly Outcome['is'][] = [
  'will-start',
  'unknown',
  'not-recovered',
  'did-not-start',
  'stays-down',
  'down',
  'left-to-ha',
  'starting',
  'runs-with-loss',
  'runs',
  'runs-at-home',
  'moves',
  'stays',
];

/** A figure stands for a smaller one that is this near to it, by either measure. */
const NEAR = { fraction: 0.8, seconds: 2 * MINUTE };
/** The last row of an outcome takes all smaller figures. */
const MOST_ROWS_BY_FIGURE = 3;
/** So many guests of a row are named with their nodes. */
const MOST_WITH_NODES = 4;
/** Details names every guest, in lines that no chat cuts. */
const NAMES_PER_DETAIL = 12;

type Row = readonly [GuestOutcome, ...GuestOutcome[]];

/** The rows come in the order of {@link ORDER}. Within an outcome, the worst figure and its guest come first. */
export function outcomeRows(guests: readonly GuestOutcome[]): OutcomeRows {
  const sorted = guests.toSorted(
    (a, b) =>
      ORDER.indexOf(a.outcome.is) - ORDER.indexOf(b.outcome.is) ||
      rankOf(b.outcome) - rankOf(a.outcome) ||
      a.guest.vmid - b.guest.vmid,
  );
  const rows = [...Map.groupBy(sorted, ({ outcome }) => kindOf(outcome)).values()]
    .flatMap(splitByFigure)
    .sort((a, b) => sorted.indexOf(a[0]) - sorted.indexOf(b[0]));
  return { lines: rows.map(describeRow), details: rows.flatMap(detailsOf) };
}

function figureOf(outcome: Outcome): number | undefined {
  if ('loss' in outcome && outcome.loss.length > 0) return Math.max(...outcome.loss.map(({ atMost }) => atMost));
  if ('age' in outcome) return outcome.age;
  return 'downtime' in outcome ? outcome.downtime : undefined;
}

/** What is unknown comes after every loss, and before "nothing". */
function rankOf(outcome: Outcome): number {
  if (outcome.is === 'will-start' && !(outcome.from in COPIES)) return 0;
  if (outcome.is === 'left-to-ha') return Number(outcome.isDoubted);
  if (outcome.is === 'not-recovered') return Number(outcome.hasFailed ?? false);
  if (outcome.is === 'moves' && outcome.as !== 'offline') return outcome.as === 'running' ? 0 : -1;
  return figureOf(outcome) ?? 0.5;
}

/** Guests of one kind can share a row. */
function kindOf(outcome: Outcome): string {
  const figure = figureOf(outcome);
  switch (outcome.is) {
    case 'will-start':
      return `${outcome.is} ${outcome.from} ${figure === undefined}`;
    case 'did-not-start':
      return `${outcome.is} ${outcome.wasRestored === true}`;
    case 'not-recovered':
    case 'left-to-ha':
      return `${outcome.is} ${rankOf(outcome)}`;
    case 'stays-down':
      return `${outcome.is} ${outcome.until ?? ''}`;
    case 'down':
      return `${outcome.is} ${cardTextAsString(outcome.since ?? '')}`;
    case 'runs-with-loss':
      return `${outcome.is} ${figure === undefined} ${figure === 0} ${outcome.mayNotRun === true}`;
    case 'moves':
      return `${outcome.is} ${outcome.as}`;
    default:
      return outcome.is;
  }
}

/** One figure for a copy of last week and one of a minute ago would hide whose loss is the large one. */
function splitByFigure(worstFirst: readonly GuestOutcome[]): Row[] {
  const rows: [GuestOutcome, ...GuestOutcome[]][] = [];
  for (const one of worstFirst) {
    const row = rows.at(-1);
    const [worst, own] = [figureOf(row?.[0].outcome ?? one.outcome) ?? 0, figureOf(one.outcome) ?? 0];
    const isNear = one.outcome.is === 'moves' || own >= worst * NEAR.fraction || worst - own <= NEAR.seconds;
    if (row && (isNear || rows.length === MOST_ROWS_BY_FIGURE)) row.push(one);
    else rows.push([one]);
  }
  return rows;
}

const nodeOf = ({ outcome }: GuestOutcome) => ('on' in outcome ? outcome.on : undefined);
const lossesOf = (row: Row) => row.flatMap(({ outcome }) => ('loss' in outcome ? outcome.loss : []));
const guestsOf = (some: readonly GuestOutcome[]) => some.map(({ guest }) => guest);
const sharesNode = (row: Row) => row.every((one) => nodeOf(one) === nodeOf(row[0]));

function sharedCause(row: Row): CardText | undefined {
  const causes = new Set(row.map(({ cause = '' }) => cardTextAsString(cause)));
  return causes.size === 1 ? row[0].cause : undefined;
}

function withNode(one: GuestOutcome): CardText {
  const node = nodeOf(one);
  return cardText`${guestPart(one.guest)}${node ? ` on ${node}` : ''}`;
}

function describeRow(row: Row): CardText {
  const namesNodes = !sharesNode(row) && row.length <= MOST_WITH_NODES;
  const names = namesNodes ? joinText(row.map(withNode), ', ') : [namesOfGuests(guestsOf(row))];
  const { ofOne, ofSeveral } = wordsOf(row);
  const isSentence = row.length === 1 && ofOne !== undefined;
  const claims = row.flatMap((one) => one.claims ?? []);
  const words = isSentence ? ofOne : ofSeveral;
  const claimed = claims.length > 0 ? claim(words, claims) : words;
  const cause = sharedCause(row);
  if (!isSentence) return cause ? cardText`${claimed}: ${names}. ${cause}` : cardText`${claimed}: ${names}`;
  if (!cause) return cardText`${names} ${claimed}.`;
  const isError = row[0].outcome.is === 'did-not-start' || row[0].outcome.is === 'not-recovered';
  return cardText`${names} ${claimed}${isError ? ':' : '.'} ${cause}`;
}

/** The claims go with the first words. */
function claim(words: CardText, claims: readonly Claim[]): CardText {
  const [first, ...rest] = cardTextParts(words);
  return typeof first === 'string' ? [{ says: first, claims }, ...rest] : words;
}

/** `ofOne` follows the name of a single guest. `ofSeveral` stands before a list. */
function wordsOf(row: Row): { readonly ofOne?: CardText; readonly ofSeveral: CardText } {
  const { outcome } = row[0];
  const node = sharesNode(row) ? nodeOf(row[0]) : undefined;
  const on = node ? ` on ${node}` : '';
  const both = (one: CardText, several: CardText) => ({ ofOne: one, ofSeveral: cardText`These ${several}` });
  switch (outcome.is) {
    case 'will-start':
      return { ofSeveral: describeSource(outcome, row) };
    case 'unknown':
      return { ofSeveral: 'Result unknown' };
    case 'not-recovered':
      if (outcome.hasFailed) return both('could not be recovered', 'could not be recovered');
      return both('was not recovered', 'were not recovered');
    case 'left-to-ha':
      if (outcome.isDoubted) return both('is left to HA, and may stay down', 'are left to HA, and may stay down');
      return both('is left to HA', 'are left to HA');
    case 'runs-at-home':
      return both(`runs${on} again, from its own disks`, `run${on} again, from their own disks`);
    case 'did-not-start':
      if (!outcome.wasRestored) return both(`did not start${on}`, `did not start${on}`);
      return both(`was restored${on}, but did not start`, `were restored${on}, but did not start`);
    case 'stays-down': {
      const until = outcome.until ? ` until ${outcome.until} is back` : '';
      return both(`stays down${until}`, `stay down${until}`);
    }
    case 'down':
      return outcome.since ? { ofSeveral: cardText`Down since ${outcome.since}` } : both('is down', 'are down');
    case 'starting':
      return both(`is starting${on}`, `are starting${on}`);
    case 'runs-with-loss': {
      const losses = lossesOf(row);
      const loss = losses.length > 0 ? describeLoss(losses) : 'may have lost changes';
      if (outcome.mayNotRun) return both(loss, loss);
      return both(cardText`runs${on}, and ${loss}`, cardText`run${on}, and ${loss}`);
    }
    case 'runs':
      return both(`runs${on}`, `run${on}`);
    case 'moves':
      if (outcome.as === 'offline') {
        const time = outcome.downtime === undefined ? '' : ` for up to ${formatUpperBound(outcome.downtime)}`;
        return both(`is offline${time} while it moves`, `are offline${time} while they move`);
      }
      if (outcome.as === 'stopped') return both('moves, and stays off', 'move, and stay off');
      return both('keeps running while it moves', 'keep running while they move');
    case 'stays':
      return both(`stays${on}`, node ? `stay${on}` : 'stay where they are');
  }
}

/** Even on shared storage, a guest loses what it had not written yet. */
function describeLoss(losses: readonly LossClaim[]): CardText {
  const loss = stated.loss(losses);
  return [losses.every(({ atMost }) => atMost === 0) ? { ...loss, says: 'lost no saved data' } : loss];
}

function describeSource(worst: Extract<Outcome, { is: 'will-start' }>, row: Row): string {
  const isOne = row.length === 1;
  if (worst.from === 'shared-storage') return 'From shared storage, with nothing missing';
  if (worst.from === 'own-disks') return `From ${isOne ? 'its' : 'their'} own disks`;
  const copies = COPIES[worst.from][isOne ? 0 : 1];
  if (worst.age === undefined) return `From ${copies} of unknown age`;
  const age = formatAge(worst.age);
  const isAlike = row.every(({ outcome }) => formatAge(figureOf(outcome) ?? 0) === age);
  if (isAlike && worst.time) return `From ${copies} of ${worst.time}, ${age} old`;
  return `From ${copies} that ${isOne && worst.from !== 'old-disks' ? 'is' : 'are'} ${isAlike ? '' : 'up to '}${age} old`;
}

function detailsOf(row: Row): readonly CardText[] {
  const causes = sharedCause(row) ? [] : row.map((one) => ({ one, says: one.cause }));
  const notes = [...causes, ...row.map((one) => ({ one, says: one.why }))];
  const alike = Map.groupBy(notes, ({ says = '' }) => cardTextAsString(says));
  alike.delete('');
  const reasons = [...alike.values()].flatMap((same) =>
    inPortions(same.map(({ one }) => one)).map((some) => cardText`${allNames(some)}: ${same[0]?.says ?? ''}`),
  );
  return [...restOfRow(row), ...smallerLoss(row), ...reasons];
}

const allNames = (some: readonly GuestOutcome[]) =>
  guestsPart(guestsOf(some), guestsOf(some).map(vmidAndName).join(', '));

const inPortions = (all: readonly GuestOutcome[]): GuestOutcome[][] => [
  ...Map.groupBy(all, (_, index) => Math.floor(index / NAMES_PER_DETAIL)).values(),
];

/** Repeats a row that has counted some of its guests, or has left out their nodes. */
function restOfRow(row: Row): readonly CardText[] {
  // A list names a single guest that is left, rather than counting it.
  const isCounted = row.length > MAX_NAMED + 1;
  const hidesNodes = !sharesNode(row) && row.length > MOST_WITH_NODES;
  if (!isCounted && !hidesNodes) return [];
  const { ofSeveral } = wordsOf(row);
  return inPortions(row).map(
    (some) => cardText`${ofSeveral}: ${hidesNodes ? joinText(some.map(withNode), ', ') : allNames(some)}`,
  );
}

/** The row has the worse figure, which holds if the node was cut off and its guests wrote on. */
function smallerLoss(row: Row): readonly CardText[] {
  const ifOff = stated.lossIfOff(lossesOf(row));
  return ifOff ? [cardText`If the node was off at once, ${namesOfGuests(guestsOf(row))} ${ifOff}.`] : [];
}
