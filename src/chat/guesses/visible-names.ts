import { guestNamed, type Names, type TypedWord } from '../../commands/resolver/words.ts';
import { describeSilence } from '../../core/alerts/incident.ts';
import { MIB } from '../../core/basics/byte-units.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { CompletionChoice, IncomingCommand } from '../../core/chat/chat.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { Person } from '../../core/people/person.ts';
import { PENDING_STATES } from '../../core/plans/request.ts';
import { formatIsoDateTime } from '../../core/text/format.ts';
import { within } from '../../core/waiting/within.ts';
import type { Completer } from '../completion/complete.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import { clusterOfChannel } from '../targets/choose-cluster.ts';
import { readClusterContents, viewsOf, visibleLastSeen } from '../targets/cluster-contents.ts';

/** A list that takes longer is left out. Its names are then unknown words, which a command looks up itself. */
const LIST_WAIT_MS = toMs(1);
const MAX_LISTED = 50;

export interface NameSources {
  readonly parts: ChatParts;
  readonly contexts: HandlerContexts;
  readonly complete: Completer;
}

const plainChoice = (value: string): CompletionChoice => ({ label: value, value });

/** Gathers what the words of a line may name, from the same sources as suggestions, so nothing hidden is among it. */
export async function readVisibleNames(
  words: readonly TypedWord[],
  { actor, place }: Pick<IncomingCommand, 'actor' | 'place'>,
  person: Person,
  { complete, contexts, parts }: NameSources,
): Promise<Names> {
  const asker = { person, place };
  const visible = contexts.visibleClusters(person, place);
  const own = words.find(({ label }) => label === 'cluster')?.text ?? clusterOfChannel(place, parts);
  const clusters = visible.toSorted((a, b) => Number(b === own) - Number(a === own));
  const contents = await readClusterContents(viewsOf(clusters, asker, parts), asker, parts);
  const guests = contents.flatMap(({ cluster, guests: all, nodes, templates = [] }) => {
    const neighbours = nodes.filter(({ online }) => online).map(({ name }) => name);
    return [...all, ...templates].map(({ cores, diskTotal, memoryTotal, name, node, tags, type, vmid }) => {
      const inMib = (bytes: number | undefined) => (bytes ? bytes / MIB : undefined);
      const sizes = { cores, memory: inMib(memoryTotal), disk: inMib(diskTotal) };
      return { cluster, name, neighbours, node, sizes, tags, type, vmid };
    });
  });
  const [guest] = words.flatMap(({ text }) => guestNamed(text, guests) ?? []);
  const options: Record<string, string> = guest ? { vmid: String(guest.vmid), cluster: guest.cluster } : {};
  const suggestions = async (command: string, option: string) => {
    const query = { actor, place, command, option, options, typed: '', limit: MAX_LISTED };
    return (
      (await within(
        LIST_WAIT_MS,
        unlessFailed(() => complete(query)),
      )) ?? []
    );
  };
  const [snapshot, unit, incident, run, replication, open, silences, seen] = await Promise.all([
    suggestions('snapshot delete', 'snapshot'),
    suggestions('service log', 'unit'),
    suggestions('alert show', 'id'),
    suggestions('run show', 'id'),
    suggestions('replication run', 'job'),
    contexts.records(person, place).requests({ states: PENDING_STATES }),
    Promise.all(clusters.map((cluster) => contexts.alerts(person, place).silences(cluster))),
    Promise.all(clusters.map((cluster) => visibleLastSeen(cluster, asker, parts))),
  ]);
  const { zone } = contexts.askContext(person, place, guest?.cluster ?? clusters[0]);
  const time = formatIsoDateTime(parts.clock.now(), zone);
  return {
    guests,
    nodes: contents.flatMap(({ nodes }) => nodes.map(({ name }) => name)),
    listed: {
      snapshot,
      unit,
      incident,
      run,
      replication,
      request: open.map(({ id, plan }) => ({ value: id, label: plan.title })),
      silence: silences.flat().map((silence) => ({ value: silence.id, label: describeSilence(silence) })),
      storage: seen.flatMap((one) => one?.storages ?? []).map(({ id }) => plainChoice(id)),
      cluster: clusters.map(plainChoice),
    },
    findPerson(text) {
      // Only a person who may see some cluster learns who else there is.
      const found = clusters.length > 0 && actor.platform !== 'bot' && parts.people.find(text, actor.platform);
      return found ? parts.people.handleOf(found.id) : undefined;
    },
    now: time.slice(0, -3).replace(/[-:]/g, '').replace(' ', '-'),
  };
}
