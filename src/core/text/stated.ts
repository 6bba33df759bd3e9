import type { GuestName } from '../alerts/news.ts';
import { toMs } from '../basics/time-units.ts';
import type { CardClaim, CardText } from '../chat/card.ts';
import type {
  BackupClaim,
  Claim,
  CopyClaim,
  DowntimeClaim,
  EventClaim,
  HaClaim,
  LossClaim,
  RejoinClaim,
} from '../chat/claims.ts';
import type { CopyThreat, JudgedCopy } from '../ha/endangered-copy.ts';
import { cardText } from './card-text.ts';
import {
  formatAge,
  formatClockTime,
  formatDayNear,
  formatDuration,
  formatUpperBound,
  listFirstNames,
} from './format.ts';
import { bold, guestsPart, nodePart, timePart, vmidAndName } from './parts.ts';

/**
 * Prints statements about outages and backups from their claims, so that a card cannot print one thing and claim
 * another. The other arguments choose the phrasing, never the state or the figure. Times are epoch seconds.
 */
export const stated = {
  copies: stateCopies,
  rejoin: stateRejoin,
  orderToRejoin: stateOrderToRejoin,
  haStart: stateHaStart,
  haMoveBack: stateHaMoveBack,
  loss: stateLoss,
  lossIfOff: stateLossIfOff,
  downtime: stateDowntime,
  eventTime: stateEventTime,
  uptime: stateUptime,
  nodeBack: stateNodeBack,
  backupAge: stateBackupAge,
  backupTime: stateBackupTime,
  backupTimes: stateBackupTimes,
};

const claimed = (says: string, ...claims: readonly Claim[]): CardClaim => ({ says, claims });

export const MAX_NAMED = 8;
const MAX_MOVED_BACK = 4;

const THREAT_WORDS: Readonly<Record<CopyThreat, string>> = {
  replication: 'replication',
  failback: 'the HA failback',
  balancer: 'HA’s load balancer',
  ha: 'a move by HA',
  removal: 'the removal of the replication job',
};

/** What several guests' copies on one node have in common. */
type SharedCopyClaim = Omit<CopyClaim, 'vmid'>;

export interface CopyPhrasing extends Pick<JudgedCopy, 'nodeIs' | 'threats' | 'doubt'> {
  /** Without it, as in monitoring, which knows no zone, no time is named. */
  readonly formatTime?: (at: number) => string;
  /** A command has not watched the failover, and may be typed where there was none. */
  readonly isLossUnproven?: boolean;
}

export const namesOfGuests = (guests: readonly GuestName[]) =>
  guestsPart(guests, listFirstNames(guests.map(vmidAndName), MAX_NAMED));

function stateCopies(claim: SharedCopyClaim, guests: readonly GuestName[], phrasing: CopyPhrasing): CardText {
  const [before, after] = describeCopy(claim, phrasing);
  const claims = guests.map(({ vmid }): Claim => ({ ...claim, vmid }));
  if (claim.state === 'to-be-overwritten' && phrasing.threats.join() === 'failback')
    claims.push(...guests.map(({ vmid }): Claim => ({ kind: 'ha', vmid, will: 'move-back', nodes: [claim.node] })));
  return cardText`${before} ${namesOfGuests(guests)}${claimed(after, ...claims)}`;
}

/** Returns the words before and after the names of the guests. */
function describeCopy({ node, state, at }: SharedCopyClaim, phrasing: CopyPhrasing): readonly [string, string] {
  const { nodeIs, formatTime, isLossUnproven, doubt = 'monitoring has not recorded their state' } = phrasing;
  const threats = phrasing.threats.map((threat) => THREAT_WORDS[threat]).join(' or ');
  const changes = isLossUnproven ? 'any lost changes' : 'the lost changes';
  const mayHave = `Only ${node} may still have ${changes} of`;
  const ifIntact = nodeIs === 'away' ? ', if its disks are intact' : '';
  switch (state) {
    case 'kept':
      return [`${isLossUnproven ? 'Any' : 'The'} lost changes of`, ` are kept on ${node}${ifIntact}.`];
    case 'overwritten':
      // The node has failed again, and may hold new changes of the same guest.
      if (nodeIs === 'away') return ['The changes that an earlier outage cost', ` were overwritten on ${node}.`];
      return ['The lost changes of', ` can no longer be recovered: they were overwritten on ${node}.`];
    case 'unknown':
      if (!threats) return [`It is unknown whether ${node} still has ${changes} of`, `, because ${doubt}.`];
      return [mayHave, `. It is unknown whether they are safe, because ${doubt}.`];
    case 'to-be-overwritten': {
      if (nodeIs === 'away') return [mayHave, `. When ${node} rejoins, ${threats} will delete them.`];
      const isBack = isLossUnproven ? 'is online' : 'has rejoined';
      if (at === undefined) return [mayHave, `. The node ${isBack}, so ${threats} can delete them at any moment.`];
      const when = formatTime ? `, which is due at ${formatTime(at)}` : '';
      return [`${node} still has the lost changes of`, `. Replication will delete them in its next run${when}.`];
    }
  }
}

/** An unreachable node may be off or running, so the words always name both ways to bring it back. */
function stateRejoin(claim: RejoinClaim, beginsSentence = false): CardText {
  if (claim.isSafe) return [claimed(`${claim.node} may be started or reconnected now.`, claim)];
  const order = claimed(`${beginsSentence ? 'Do' : 'do'} not start or reconnect`, claim);
  return [bold(order), ' ', bold({ ...nodePart(claim.node), staysOff: true })];
}

function stateOrderToRejoin(node: string): CardClaim {
  return claimed(`start or reconnect ${node}`, { kind: 'rejoin', node, isSafe: true });
}

const NOT_STARTED_WORDS = {
  unmanaged: 'not started elsewhere',
  exception: 'but not',
  disarmed: 'it will not start them on another node',
  stuck: 'HA does not move',
  'no-node': 'HA cannot start',
  'not-wanted': 'HA will not start',
};

function stateHaStart(
  will: Exclude<HaClaim['will'], 'move-back'>,
  guests: readonly GuestName[],
  because: keyof typeof NOT_STARTED_WORDS = 'not-wanted',
): CardClaim {
  const says = will === 'start-elsewhere' ? 'HA will start' : NOT_STARTED_WORDS[because];
  return claimed(says, ...guests.map(({ vmid }): Claim => ({ kind: 'ha', vmid, will })));
}

function stateHaMoveBack(vmids: readonly number[], node: string): CardClaim {
  const guests = vmids.length > MAX_MOVED_BACK ? `${vmids.length} guests` : vmids.join(', ');
  const claims = vmids.map((vmid): Claim => ({ kind: 'ha', vmid, will: 'move-back', nodes: [node] }));
  return claimed(`HA will move ${guests} back to ${node} when that node rejoins.`, ...claims);
}

interface LossPhrasing {
  /** The guest does not run from its copy yet. */
  readonly isForecast?: boolean;
  /** Names the shared storage to which a guest without a loss was writing. */
  readonly sharedOn?: string;
  /** For a picture. */
  readonly isShort?: boolean;
}

/** Writes `lost up to 3 min 46 s of changes`. Of several claims, it names the worst. */
function stateLoss(claims: readonly LossClaim[], { isForecast, sharedOn, isShort }: LossPhrasing = {}): CardClaim {
  const worst = Math.max(...claims.map(({ atMost }) => atMost));
  if (worst === 0 && !isForecast) {
    if (isShort) return claimed('no saved data lost', ...claims);
    return claimed(sharedOn ? `lost only what was not yet written to ${sharedOn}` : 'lost no changes', ...claims);
  }
  const amount = `${isForecast ? 'would lose' : 'lost'} up to ${formatUpperBound(worst)}`;
  return claimed(isShort ? amount : `${amount} of changes`, ...claims);
}

/** Writes the smaller loss that holds if the node was off rather than cut off. It is undefined if that reads the same. */
function stateLossIfOff(claims: readonly LossClaim[]): CardClaim | undefined {
  if (claims.length === 0) return undefined;
  const worst = formatUpperBound(Math.max(...claims.map(({ atMost }) => atMost)));
  const ifOff = formatUpperBound(Math.max(...claims.map((claim) => claim.ifOff ?? claim.atMost)));
  return ifOff === worst ? undefined : claimed(`lost up to ${ifOff}`, ...claims);
}

const DOWNTIME_WORDS = { sentence: 'was down at most', picture: 'down up to' };

function stateDowntime(claim: DowntimeClaim, place: keyof typeof DOWNTIME_WORDS = 'sentence'): CardClaim {
  return claimed(`${DOWNTIME_WORDS[place]} ${formatUpperBound(claim.seconds)}`, claim);
}

function stateEventTime(claim: EventClaim<'lost' | 'fenced'>, zone: string): CardClaim {
  const words = claim.event === 'lost' ? 'unreachable since' : 'fenced by';
  return claimed(`${words} ${formatClockTime(claim.at, zone)}`, claim);
}

function stateUptime(claim: EventClaim<'booted'>, now: number): CardClaim {
  return claimed(`had been up again for ${formatDuration(now - claim.at)}`, claim);
}

interface ReturnPhrasing {
  readonly awaySince: number;
  readonly isBound: boolean;
  readonly verb: 'is back' | 'answers again' | 'has quorum again';
}

function stateNodeBack(claim: EventClaim<'rejoined'>, { awaySince, isBound, verb }: ReturnPhrasing): CardClaim {
  return claimed(`${claim.node} ${verb}, after ${describeAbsence(claim.at - awaySince, isBound)}`, claim);
}

export const describeAbsence = (seconds: number, isBound: boolean): string =>
  isBound ? `at most ${formatUpperBound(seconds)}` : formatDuration(seconds);

function stateBackupAge(claim: BackupClaim, now: number, { namesStorage = false } = {}): CardClaim {
  const age = formatAge(now - claim.at);
  return claimed(namesStorage && claim.storage ? `${age} ago on ${claim.storage}` : `${age} ago`, claim);
}

/** For a card that stays open, on which an age would soon be too small. */
function stateBackupTime(claim: BackupClaim, zone: string, namesStorage: boolean): CardText {
  const where = namesStorage && claim.storage ? ` on ${claim.storage}` : '';
  return [claimed(`last successful backup${where}`, claim), ' ', timePart(claim.at, zone)];
}

interface BackupTimesPhrasing {
  readonly nowMs: number;
  readonly zone: string;
  /** Each guest of the card has a claim, so that one time may stand for all. */
  readonly isForAll: boolean;
}

function stateBackupTimes(claims: readonly BackupClaim[], { nowMs, zone, isForAll }: BackupTimesPhrasing): CardClaim {
  const timeOf = ({ at }: BackupClaim) => formatDayNear(toMs(at), nowMs, zone);
  const times = [...new Set(claims.map(timeOf))];
  const entries = isForAll && times.length === 1 ? times : claims.map((claim) => `${claim.vmid} ${timeOf(claim)}`);
  return claimed(listFirstNames(entries, MAX_NAMED), ...claims);
}
