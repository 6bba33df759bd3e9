import { ALERT_KEYS } from '../../../src/core/alerts/alert-keys.ts';
import { acceptedStates } from '../../../src/core/alerts/exception-choice.ts';
import { type AcceptedState, allowsAbsentNode } from '../../../src/core/alerts/exceptions.ts';
import { describeSilence, serverAsStorage } from '../../../src/core/alerts/incident.ts';
import type { NewsKind } from '../../../src/core/alerts/news.ts';
import { problemsOfAlert } from '../../../src/core/alerts/problems.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { findByName } from '../../../src/core/text/find-by-name.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import { askBriefly, type Cover, NOT_SILENCED, type Scope, type SilenceOptions } from './cover.ts';
import { silenceId } from './id.ts';

/** People silence what is off, so a name also counts if only monitoring remembers it. */

type Reader = PlanContext['reader'];

export async function coverNamedSubject(wanted: SilenceOptions, context: PlanContext): Promise<Cover> {
  const { reader, monitored, backupServers = [] } = context;
  const cluster = reader.name;
  const seen = await monitored?.lastSeen(cluster);
  const open = (await monitored?.alerts.list({ cluster, states: ['open'] })) ?? [];
  const problems = open.flatMap((alert) => problemsOfAlert(alert, []));
  let scope: Scope = {};
  if (wanted.node !== undefined) {
    const read = async () => (await reader.nodes()).map(({ name }) => name);
    // A node that was renamed or removed may have left guests behind.
    const withGuestsDown = problems.flatMap(({ kind, nodes }) => (kind === 'guest-down' ? nodes : []));
    const known = [...(seen?.nodes.map(({ name }) => name) ?? []), ...withGuestsDown];
    scope = { node: await findName('node', wanted.node, known, read) };
  }
  if (wanted.vmid !== undefined) {
    const source = seen && !(await askBriefly(() => reader.guests())) ? seen : reader;
    scope = { ...scope, vmid: (await source.findGuest(wanted.vmid)).vmid };
  }
  if (wanted.storage !== undefined) {
    const away = problems.flatMap(({ server, storages }) => (server ? [] : storages));
    const known = [...(seen?.storages.map(({ id }) => id) ?? []), ...away];
    const onServers = [
      ...backupServers.map(({ name }) => ({ server: name })),
      ...(seen?.datastores ?? []),
      ...problems.map(({ news, datastore }) => ({ server: news?.facts?.server, datastore })),
    ];
    scope = { ...scope, ...(await findStorage(wanted.storage, known, onServers, reader)) };
  }
  if (wanted.job !== undefined) {
    const outcomes = (await monitored?.alerts.outcomes(cluster)) ?? [];
    const known = [...problems, ...outcomes.map(({ backupServer }) => backupServer)].map((one) => one?.job);
    const read = async () => [...(await reader.backupJobs()), ...(await reader.replicationJobs())].map(({ id }) => id);
    scope = { ...scope, job: await findName('job', wanted.job, known, read) };
  }
  if (wanted.kind !== undefined) scope = { ...scope, kind: wanted.kind as NewsKind };

  const id = silenceId({ cluster, ...scope, seconds: wanted.until ?? wanted.for ?? null });
  const allNodes = seen?.nodes.map(({ name }) => name);
  const accepted = acceptedStates(scope, open, 'typed', allNodes);
  if (
    scope.node &&
    wanted.for === undefined &&
    allowsAbsentNode(scope) &&
    !accepted.some((one) => 'isOrderly' in one)
  ) {
    const running = seen?.guests.filter(({ node, wasRunning }) => node === scope.node && wasRunning);
    accepted.push(shutdownOf(scope.node, running ?? []));
  }
  // The id of a replication job begins with the vmid of its guest.
  const vmids = [scope.vmid ?? Number(/^(\d+)-\d+$/.exec(scope.job ?? '')?.[1])].filter(Number.isInteger);
  if (scope.job) vmids.push(...accepted.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)));
  if (accepted.length > 0) scope = { ...scope, accepted };
  const guests = vmids.map((vmid) => ({ cluster, vmid }));
  return { id, what: describeSilence(scope), records: [{ key: id, cluster, scope }], facts: [], guests };
}

/** Whoever says that a node may be off agrees that its present guests are shut down. An empty one may go in any way. */
function shutdownOf(node: string, running: readonly { readonly vmid: number }[]): AcceptedState {
  const guests = running.map(({ vmid }) => ({ vmid }));
  const state = { key: ALERT_KEYS.node.of({ node }), kind: 'node-shutdown', severity: 'notice', parts: [] } as const;
  return { ...state, guests, declared: 'typed', isOrderly: guests.length > 0 };
}

type Names = readonly (string | undefined)[];
const distinct = (names: Names): string[] => [...new Set(names.flatMap((name) => name ?? []))].sort();

/** A storage of the cluster comes first, then a Backup Server, and then a datastore, as `usb` or `vault/usb`. */
async function findStorage(
  wanted: string,
  known: Names,
  onServers: readonly { readonly server?: string; readonly datastore?: string }[],
  reader: Reader,
): Promise<Scope> {
  const paths = distinct(
    onServers.map(({ server, datastore }) => (server && datastore ? `${server}/${datastore}` : server)),
  );
  const exact = findByName(paths, wanted, String);
  const meant = exact ? [exact] : paths.filter((path) => path.toLowerCase().endsWith(`/${wanted.toLowerCase()}`));
  const read = () => storageIds(reader);
  if (meant.length === 0) return { storage: await findName('storage', wanted, [...known, ...paths], read) };
  const storage = findByName(distinct([...known, ...((await askBriefly(read)) ?? [])]), wanted, String);
  if (storage !== undefined) return { storage };
  if (meant.length > 1) failToChoose('storage', `Several Backup Servers have a datastore ${wanted}`, meant);
  const [server = '', datastore] = meant.join().split('/');
  return { storage: serverAsStorage(server), ...(datastore && { datastore }) };
}

export async function storageIds(reader: Reader): Promise<string[]> {
  const nodes = (await reader.nodes()).filter(({ online }) => online);
  const lists = await Promise.all(nodes.map(({ name }) => reader.storages(name)));
  return distinct(lists.flat().map(({ id }) => id));
}

async function findName(option: string, wanted: string, known: Names, read: () => Promise<Names>): Promise<string> {
  const remembered = findByName(distinct(known), wanted, String);
  if (remembered !== undefined) return remembered;
  const names = distinct([...known, ...(await read())]);
  return findByName(names, wanted, String) ?? failToChoose(option, `There is no ${option} ${wanted}`, names);
}

function failToChoose(option: string, why: string, names: readonly string[]): never {
  const choices = names.map((name) => `${option}:${name}`);
  const next = names.length > 0 ? `choose one of ${listAtMost(choices, 30)}` : 'name the alert with id:';
  return fail('not-found', { what: NOT_SILENCED, why, next });
}
