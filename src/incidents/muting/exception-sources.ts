import { type Absence, LONGEST_REBOOT, type NodePresence } from '../../core/alerts/exception-record.ts';
import type { Exception } from '../../core/alerts/exceptions.ts';
import {
  type Incident,
  readActiveSilences,
  SILENCE_RECORDS,
  type Silence,
  serverAsStorage,
} from '../../core/alerts/incident.ts';
import { isServerOf } from '../../core/backups/pbs.ts';
import { toMs, toSeconds } from '../../core/basics/time-units.ts';
import type { IncidentParts } from '../parts.ts';
import { exceptionOfRun, type PlannedDowntime, readPlannedDowntimes, readShutdownOrder } from './planned-downtime.ts';

/** Returns the exceptions of a cluster that are in force, from all sources. */
export async function readExceptions(
  parts: IncidentParts,
  cluster: string,
  known?: { readonly alerts: readonly Incident[]; readonly downtimes: readonly PlannedDowntime[] },
): Promise<readonly Exception[]> {
  const { store, clock } = parts;
  const now = clock.now();
  const records = await store.keptRecords(SILENCE_RECORDS);
  const setAt = new Map(records.map(({ value, at }) => [(value as Partial<Silence> | null)?.id, at]));
  const silences = await readActiveSilences({ entries: async () => records }, cluster, now);
  const downtimes = known?.downtimes ?? (await readPlannedDowntimes(store, cluster, [], now));
  const nodes = await Promise.all(
    parts.presence?.(cluster)?.map((node) => withOwnShutdown(node, parts, cluster)) ?? [],
  );
  const isOver = ({ node, isOverdue, backAt }: PlannedDowntime) =>
    isOverdue || nodes.some((one) => one.name === node && isAwayAgain(one, backAt));
  const sources: (readonly Exception[])[] = [
    // Where several cover a problem, the first is named.
    silences.map((silence) => ({ ...silence, source: 'silence', since: setAt.get(silence.id) })),
    downtimes.filter((one) => !isOver(one)).map((one) => exceptionOfRun(one, known?.alerts ?? [], now)),
    nodes
      .filter(({ name }) => !downtimes.some(({ node, isOverdue }) => node === name && isOverdue))
      .flatMap((node) => exceptionOfShutdown(node, now)),
    parts.exceptions?.(cluster).filter(({ until }) => until === undefined || until > parts.clock.now()) ?? [],
  ];
  const scene = { allNodes: nodes.map(({ name }) => name), absences: absencesOf(nodes), readAt: now };
  return sources.flat().map((one) => ({
    ...one,
    ...((one.source === 'silence' || one.node !== undefined) && scene),
    ...nodeFacts(one, nodes, now),
    ...storageFacts(one, silences, parts, cluster),
  }));
}

export async function readAbsences(parts: IncidentParts, cluster: string): Promise<Absence[]> {
  const nodes = parts.presence?.(cluster) ?? [];
  return absencesOf(await Promise.all(nodes.map((node) => withOwnShutdown(node, parts, cluster))));
}

const absencesOf = (nodes: readonly NodePresence[]): Absence[] =>
  nodes
    .filter(({ isAway }) => isAway)
    .map(({ name, shutDownAt = 0, backAt, guests = [] }) => ({ node: name, isOrderly: shutDownAt > backAt, guests }));

/** A node can go off between two polls, so that monitoring never sees its `stopall`. */
async function withOwnShutdown(node: NodePresence, { store, clock }: IncidentParts, cluster: string) {
  if (!node.isAway || (node.shutDownAt ?? 0) > node.backAt) return node;
  return { ...node, shutDownAt: (await readShutdownOrder(store, cluster, node.name, clock.now())) ?? node.shutDownAt };
}

/** The time of a return may come from the node's own clock, so these seconds are allowed for. */
const RETURN_SEEN_WITHIN = 20;

/** A node can return and die between two polls. Monitoring then sees one absence, which began as planned. */
const isAwayAgain = ({ missedAt = 0 }: NodePresence, backAtMs = Number.POSITIVE_INFINITY) =>
  toMs(missedAt - RETURN_SEEN_WITHIN) > backAtMs;

function exceptionOfShutdown(presence: NodePresence, now: number): Exception[] {
  const { name: node, shutDownAt, backAt } = presence;
  if (shutDownAt === undefined) return [];
  const [since, until] = [toMs(shutDownAt), toMs(shutDownAt + LONGEST_REBOOT)];
  // A power cut just after its return is no part of it. Times are whole seconds, and a tie must hide nothing.
  const begunBy = backAt >= shutDownAt ? toMs(backAt - 1) : undefined;
  const reason = begunBy === undefined ? `${node} was shut down cleanly` : `${node} is back after a clean shutdown`;
  return now < until && !isAwayAgain(presence, begunBy)
    ? [{ source: 'shutdown', node, since, until, begunBy, reason }]
    : [];
}

function nodeFacts({ node }: Exception, nodes: readonly NodePresence[], now: number) {
  const own = nodes.find(({ name }) => name === node);
  return own && { nodeBackFor: own.isAway ? 0 : toSeconds(now) - own.backAt };
}

function storageFacts(
  { id, storage, datastore }: Exception,
  silences: readonly Silence[],
  parts: IncidentParts,
  cluster: string,
) {
  if (storage === undefined) return undefined;
  const remote = parts.remoteStorages?.(cluster)?.filter(({ type }) => type === 'pbs') ?? [];
  const linked = Object.entries(parts.config.pbs ?? {}).flatMap(([name, settings]) => {
    const server = serverAsStorage(name);
    return remote
      .filter((one) => isServerOf(one, settings))
      .flatMap((one) => {
        const itsDatastore = one.settings['datastore'];
        if (one.id === storage) return [{ storage: server }, { storage: server, datastore: itsDatastore }];
        return server === storage && (datastore ?? itsDatastore) === itsDatastore ? [{ storage: one.id }] : [];
      });
  });
  // A silence for all clusters names the storages of its server itself.
  const named = silences.filter((other) => other.id === id && other.storage && other.storage !== storage);
  return { awayWith: [...linked, ...named.map((other) => ({ storage: other.storage, datastore: other.datastore }))] };
}
