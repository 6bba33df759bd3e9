import { guestsWithProblem } from '../../core/alerts/members.ts';
import type { News } from '../../core/alerts/news.ts';
import { groupOfKind, isFailedBackup } from '../kinds.ts';
import { isNetworkFault, isSystemNews, mayShareNetworkFault } from './system-groups.ts';

/** This file decides which problems have one cause, as far as can be seen. They share a card, and notify once. */

/** Problems that begin within this many seconds were found by the same check. */
const SAME_CHECK_WITHIN = 20;

export function haveOneCause(one: News, other: News): boolean {
  // When a system's alert moves to another node it keeps its start time, which says nothing about the new cause.
  if (one.incident === other.incident && isSystemNews(one)) return false;
  if (haveStatedCause(one, other) || mayShareNetworkFault(one, other) || concernSameStorage(one, other)) return true;
  if (one.cause !== undefined && other.cause !== undefined) return false;
  return failAlike(one, other) || beganTogether(one, other);
}

/** A cause that detectors state holds however long ago the first problem began, unlike one guessed from words and times. */
export const haveStatedCause = (one: News, other: News): boolean =>
  (one.cause !== undefined && one.cause === other.cause) || explains(one, other) || explains(other, one);

const explains = ({ incident }: News, { explainedBy = [] }: News): boolean => explainedBy.includes(incident);

/** A guest whose backup failed soon has no recent one. The card of the failure already names its last successful backup. */
export function followsFromFailedBackups(news: News, open: readonly News[]): boolean {
  const old = guestsWithProblem(news);
  if (news.kind !== 'backup-too-old' || old.length === 0) return false;
  const failures = open.filter(({ kind }) => isFailedBackup(kind));
  const failed = new Set(failures.flatMap(affectedVmids));
  if (old.every(({ vmid }) => failed.has(vmid))) return true;
  // A job that could not use its storage has failed before its first guest, and names none.
  const unusable = failures.filter((run) => affectedVmids(run).length === 0).map(({ facts }) => facts?.storage);
  return news.facts?.oldOn?.every((storage) => unusable.includes(storage)) ?? false;
}

const affectedVmids = (news: News): number[] => guestsWithProblem(news).map(({ vmid }) => vmid);

/** An offline storage and the backups that fail because of it are one problem, whichever is reported first. */
function concernSameStorage(one: News, other: News): boolean {
  const storage = one.facts?.storage;
  if (storage === undefined || storage !== other.facts?.storage) return false;
  const groups = [groupOfKind(one.kind), groupOfKind(other.kind)].sort().join();
  // A backup that failed for its hook script or its guest names its storage too.
  const blamesOther = ({ blames }: News) => blames !== undefined && !blames.includes('storage');
  if (groups === 'backup,storage') return !blamesOther(one) && !blamesOther(other);
  // Each node has a `local` of its own, and those fill one by one.
  const isOfTwoNodes = one.node !== undefined && other.node !== undefined && one.node !== other.node;
  return groups === 'storage,storage' && !(isOfTwoNodes && [one.kind, other.kind].includes('storage-full'));
}

/** Jobs often fail one after the other, each with the same error about another guest. */
function failAlike(one: News, other: News): boolean {
  const group = groupOfKind(one.kind);
  const isJob = group === 'backup' || group === 'replication';
  if (!isJob || group !== groupOfKind(other.kind)) return false;
  const reason = reasonWithoutNumbers(one);
  return reason !== undefined && reason === reasonWithoutNumbers(other);
}

function reasonWithoutNumbers(news: News): string | undefined {
  const { facts = {} } = news;
  const guestError = guestsWithProblem(news).find(({ error }) => error !== undefined)?.error;
  const candidates = [facts.rootCause, guestError, facts.error, facts.reason];
  const reason = candidates.find((candidate) => typeof candidate === 'string');
  return reason?.replace(/\d+/g, '');
}

function beganTogether(one: News, other: News): boolean {
  // Problems that a network fault can explain are judged by mayShareNetworkFault alone.
  if (isNetworkFault(one) || isNetworkFault(other)) return false;
  const oneStart = one.startedAt ?? one.at;
  const otherStart = other.startedAt ?? other.at;
  if (one.kind !== other.kind || oneStart === undefined || otherStart === undefined) return false;
  return Math.abs(oneStart - otherStart) < SAME_CHECK_WITHIN;
}
