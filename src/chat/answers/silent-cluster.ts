import type { ParsedCommand } from '../../commands/parse.ts';
import { toMs, toSeconds } from '../../core/basics/time-units.ts';
import type { IncomingCommand } from '../../core/chat/chat.ts';
import type { VisibleLastSeen } from '../../core/cluster/last-seen.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { Failed, fail } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { formatAge } from '../../core/text/format.ts';
import { within } from '../../core/waiting/within.ts';
import type { ChatParts } from '../dependencies.ts';
import { visibleLastSeen } from '../targets/cluster-contents.ts';

/** This file answers for a cluster that does not, with what monitoring last saw of it. */

/** A cluster that seems silent gets this long to show that it answers after all. */
const PROBE_MS = toMs(1);
/**
 * After `lateMs` without its answer, a command asks whether the cluster is there at all. Where monitoring has missed
 * nothing yet, the line may only be slow, so that question gets `firstProbeMs`.
 */
const ALONE = { lateMs: toMs(1), firstProbeMs: toMs(3) };
/** In a list of several clusters each is a bystander to the others, whose card must come within three seconds. */
const AMONG_OTHERS = { lateMs: toMs(0.3), firstProbeMs: toMs(2) };

interface Asked {
  readonly ask: Pick<IncomingCommand, 'place'>;
  readonly person: Person;
  readonly parsed: ParsedCommand;
  readonly cluster: string | undefined;
  readonly seen?: VisibleLastSeen | undefined;
  readonly isAmongOthers?: boolean;
}

/** Whether monitoring knows that the cluster is silent, and it has not come back since the last poll. */
export async function isStillSilent(cluster: string, parts: ChatParts): Promise<boolean> {
  return parts.memories.isSilent(cluster) && (await givesNoAnswer(cluster, parts));
}

async function givesNoAnswer(cluster: string, { clusters }: ChatParts): Promise<boolean> {
  const connection = clusters.get(cluster);
  if (!connection) return false;
  try {
    return (await within(PROBE_MS, connection.reader().nodes())) === undefined;
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    if (error.failure.reason !== 'certificate') return error.failure.kind === 'unavailable';
    // If every address shows a certificate, the cluster runs, and people need that error rather than old facts.
    const answers = await within(PROBE_MS, connection.observeAllNodes('/version'));
    return !answers?.every(({ certificate }) => certificate);
  }
}

/**
 * Reads the cluster. If it is silent, `remember` is used instead where the command can tell what was last seen. Any other
 * command that only reads says that nothing is remembered for it. A change waits, since no plan rests on memory.
 */
export async function readOrRemember<T>(
  { ask, cluster, parsed: { command }, person, seen: seenBefore, isAmongOthers }: Asked,
  parts: ChatParts,
  read: () => Promise<T>,
  remember: (seen: VisibleLastSeen) => Promise<T>,
): Promise<T> {
  if (cluster === undefined || command.risk !== 'read' || command.needsCluster === false) return read();
  const canRemember = 'answerFromMemory' in command;
  const recall = async (isSilent: Promise<boolean>) =>
    (await isSilent) ? visibleLastSeen(cluster, { person, place: ask.place }, parts) : undefined;
  const known = seenBefore ?? (canRemember ? await recall(isStillSilent(cluster, parts)) : undefined);
  if (known) return sayWhyNotFound(known, remember);

  const answer = read();
  let seen: VisibleLastSeen | undefined;
  let cause: Failed | undefined;
  try {
    seen = await recall(hangsAsAWhole(cluster, answer, parts, isAmongOthers ? AMONG_OTHERS : ALONE));
    if (!seen) return await answer;
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'unavailable') throw error;
    cause = error;
    // One question may fail while the cluster answers the others.
    seen = await recall(givesNoAnswer(cluster, parts));
    if (!seen) throw error;
  }
  if (canRemember) return sayWhyNotFound(seen, remember);
  const age = formatAge(toSeconds(parts.clock.now()) - seen.at);
  return fail('unavailable', {
    what: `NO ANSWER, last seen ${age} ago: cluster ${cluster}`,
    why: [cause?.why ?? [], `Monitoring has no saved data for ${shownCommandName(command)}`].flat().join('\n'),
    next: cardText`see the last known state with ${asCode('{root}node list')}`,
    details: [cardText`The last known state is also in ${asCode('{root}recovery plan')}`],
  });
}

/**
 * Whether the answer is late and not one address of the cluster answers either. Monitoring needs longer to learn that, and
 * the client would wait for each address in turn. It throws what the answer throws meanwhile.
 */
export async function hangsAsAWhole(
  cluster: string,
  answer: Promise<unknown>,
  parts: ChatParts,
  { lateMs, firstProbeMs } = ALONE,
): Promise<boolean> {
  const isKnown = parts.memories.isSilent(cluster);
  const isAnswered = answer.then(() => true);
  if (await within(lateMs, isAnswered)) return false;
  const isAlive = parts.clusters.get(cluster)?.answersAnywhere() ?? true;
  return !(await within(isKnown ? PROBE_MS : firstProbeMs, Promise.race([isAnswered, isAlive])));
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
