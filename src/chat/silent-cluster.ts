import { Failed } from '../core/failure.ts';
import type { VisibleLastSeen } from '../core/last-seen.ts';
import { toMs } from '../core/time-units.ts';
import { within } from '../core/within.ts';
import { visibleLastSeen } from './cluster-contents.ts';
import type { ChatParts } from './dependencies.ts';
import type { CommandInvocation } from './invocation.ts';

/** This file answers for a cluster that does not, with what monitoring last saw of it. */

/** A cluster that seems silent gets this long to show that it answers after all. */
const PROBE_MS = toMs(1);

/** Whether monitoring knows that the cluster is silent, and it has not come back since the last poll. */
export async function isStillSilent(cluster: string, parts: ChatParts): Promise<boolean> {
  return parts.memories.isSilent(cluster) && (await givesNoAnswer(cluster, parts));
}

async function givesNoAnswer(cluster: string, { clusters }: ChatParts): Promise<boolean> {
  const reader = clusters.get(cluster)?.reader();
  if (!reader) return false;
  try {
    return (await within(PROBE_MS, reader.nodes())) === undefined;
  } catch (error) {
    if (error instanceof Failed) return error.failure.kind === 'unavailable';
    throw error;
  }
}

/** Reads the cluster. If it is silent and the command can tell what was last seen, `remember` is used instead. */
export async function readOrRemember<T>(
  { ask, cluster, parsed, person, seen: seenBefore }: CommandInvocation,
  parts: ChatParts,
  read: () => Promise<T>,
  remember: (seen: VisibleLastSeen) => Promise<T>,
): Promise<T> {
  if (cluster === undefined || !('answerFromMemory' in parsed.command)) return read();
  const recall = async (isSilent: Promise<boolean>) =>
    (await isSilent) ? visibleLastSeen(cluster, { person, place: ask.place }, parts) : undefined;
  const known = seenBefore ?? (await recall(isStillSilent(cluster, parts)));
  if (known) return sayWhyNotFound(known, remember);
  try {
    return await read();
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
    // One question may fail while the cluster answers the others.
    const seen = await recall(givesNoAnswer(cluster, parts));
    if (!seen) throw error;
    return sayWhyNotFound(seen, remember);
  }
}

/** What was not there when the cluster was last seen may be there now. */
async function sayWhyNotFound<T>(seen: VisibleLastSeen, remember: (seen: VisibleLastSeen) => Promise<T>): Promise<T> {
  try {
    return await remember(seen);
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'not-found') throw error;
    const what = `NO ANSWER from cluster ${seen.name}`;
    const why = `When it was last seen: ${error.failure.what}`;
    throw new Failed({ ...error.failure, what, why }, { cause: error });
  }
}
