import type { News } from '../core/news.ts';
import { badGuests, groupOf, isFailedBackup } from './kinds.ts';
import { haveOneWire, isOfSystem, saysWire } from './system-groups.ts';

/** Which troubles have one cause, as far as can be seen. They share a card, and people are notified once. */

/** Seconds: what begins within this time was found by the same look. */
const ONE_LOOK = 20;

export function haveOneCause(one: News, other: News): boolean {
  // An alert of a system that moves to another node keeps its start, which says nothing of the new trouble's cause.
  if (one.incident === other.incident && isOfSystem(one)) return false;
  if (stateOneCause(one, other) || haveOneWire(one, other) || haveOneStorage(one, other)) return true;
  if (one.cause !== undefined && other.cause !== undefined) return false;
  return failAlike(one, other) || beganTogether(one, other);
}

/** Their detectors say so. That holds however long ago the first began, unlike what is only guessed from words and times. */
export const stateOneCause = (one: News, other: News): boolean =>
  (one.cause !== undefined && one.cause === other.cause) || explains(one, other) || explains(other, one);

const explains = ({ incident }: News, { explainedBy = [] }: News): boolean => explainedBy.includes(incident);

/** A guest whose backup failed soon has none that is recent. That is told already, with the last good one. */
export function followsFromFailures(news: News, open: readonly News[]): boolean {
  const old = badGuests(news);
  if (news.kind !== 'backup-too-old' || old.length === 0) return false;
  const failed = new Set(open.filter(({ kind }) => isFailedBackup(kind)).flatMap(vmidsOf));
  return old.every(({ vmid }) => failed.has(vmid));
}

const vmidsOf = (news: News): number[] => badGuests(news).map(({ vmid }) => vmid);

/** A dead storage and the backups that fail for it are one matter, whichever is told first. */
function haveOneStorage(one: News, other: News): boolean {
  const storage = one.facts?.['storage'];
  if (storage === undefined || storage !== other.facts?.['storage']) return false;
  const groups = [groupOf(one.kind), groupOf(other.kind)].sort().join();
  // A backup that failed for its hook script or its guest names its storage too.
  const blamesOther = ({ blames }: News) => blames !== undefined && !blames.includes('storage');
  if (groups === 'backup,storage') return !blamesOther(one) && !blamesOther(other);
  // Each node has a `local` of its own, and those fill one by one.
  const isOfTwoNodes = one.node !== undefined && other.node !== undefined && one.node !== other.node;
  return groups === 'storage,storage' && !(isOfTwoNodes && [one.kind, other.kind].includes('storage-full'));
}

/** Jobs fail one after the other, each with the same words about another guest. */
function failAlike(one: News, other: News): boolean {
  const group = groupOf(one.kind);
  const isJob = group === 'backup' || group === 'replication';
  return isJob && group === groupOf(other.kind) && reasonOf(one) === reasonOf(other);
}

function reasonOf(news: News): string {
  const { facts = {}, text } = news;
  const ofGuest = badGuests(news).find(({ error }) => error !== undefined)?.error;
  const reasons = [facts['rootCause'], ofGuest, facts['error'], facts['reason']];
  const reason = reasons.find((one) => typeof one === 'string') ?? text.replace(/\n.*/s, '');
  return reason.replace(/\d+/g, '');
}

function beganTogether(one: News, other: News): boolean {
  // What a wire can explain is judged by the wire alone.
  if (saysWire(one) || saysWire(other)) return false;
  const [first, second] = [one.startedAt ?? one.at, other.startedAt ?? other.at];
  return one.kind === other.kind && first !== undefined && second !== undefined && Math.abs(first - second) < ONE_LOOK;
}
