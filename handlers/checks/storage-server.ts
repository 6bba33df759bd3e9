import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { hasDiskOn, isHostOf, readStorageServers, type StorageServer } from '../../src/core/cluster/storage-servers.ts';
import { askAgentForAddresses } from '../../src/core/cluster/vm-addresses.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { backupJobIncludes } from '../../src/core/pve/backup-jobs.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { readAllAddresses } from '../guest/current-address.ts';
import { interruptedBy } from './changes/interruptions.ts';
import { guestsStillRunning, MOST_FOR_GUEST, MOST_NAMED } from './gateway.ts';

/** A guest or a node may be the server of a storage. Other guests hang while it is away, and backups cannot be read. */
export const storageServerCheck = defineCheck({
  name: 'storage-server',
  effects: ['interrupts'],
  async inspect(changes, context) {
    const { everything } = context;
    const interrupted = interruptedBy(changes, context);
    const guests = interrupted.guests.flatMap(({ vmid }) => context.configured(vmid) ?? []);
    // A copy that the plan itself makes serves nothing.
    if (guests.length + interrupted.nodes.length === 0) return {};
    const vmids = guests.map(({ vmid }) => vmid);
    const known = answerOf(
      await attempt(() =>
        Promise.all([everything.diskServers(), everything.backupStorages(), readStorageServers(everything, vmids)]),
      ),
    );
    if (!known) return { notes: ['Bascule cannot check whether this interrupts the server of a storage.'] };
    const [forDisks, forBackups, remembered] = known;
    const found = await mapWithLimit(guests, (guest) => findServedStorages(guest, forDisks, context));
    const notes = found.flatMap(({ note }) => note ?? []);
    const servedBy = (isIt: (server: StorageServer) => boolean) =>
      remembered.filter(isIt).map(({ storage, host }) => [storage, host] as const);
    const servers: Server[] = [
      ...found.map(({ guest, served }) => ({
        label: capitalize(context.label(guest)),
        vmid: guest.vmid,
        isDestroyed: changes.some((change) => change.kind === 'destroy' && change.vmid === guest.vmid),
        hosts: new Map([...served, ...servedBy((server) => server.guest?.vmid === guest.vmid)]),
      })),
      ...[...new Set(interrupted.nodes)].map((node) => ({
        label: node,
        hosts: new Map(servedBy((server) => !server.guest && server.node === node)),
      })),
    ];
    const serving = servers.filter(({ hosts }) => hosts.size > 0);
    const backupIds = forBackups.map(({ id }) => id);
    return { notes, risks: await Promise.all(serving.map((server) => dangerOf(server, forDisks, backupIds, context))) };
  },
});

interface Server {
  readonly label: string;
  readonly vmid?: number;
  readonly isDestroyed?: boolean;
  /** By the id of each storage that it serves, the name or address that this has for it. */
  readonly hosts: ReadonlyMap<string, string>;
}

async function dangerOf(
  server: Server,
  forDisks: ReadonlyMap<string, string>,
  backupIds: readonly string[],
  context: CheckContext,
): Promise<PlanDanger> {
  const { hosts, label, vmid } = server;
  const ids = [...hosts.keys()];
  const says = [
    `${label} serves the storage ${[...hosts].map(([id, host]) => `${id} (${host})`).join(' and ')}.`,
    ...(await describeDisks(
      server,
      ids.filter((id) => forDisks.has(id)),
      context,
    )),
    ...(await describeBackups(
      server,
      ids.filter((id) => backupIds.includes(id)),
      context,
    )),
  ];
  return { code: 'storage-server', says: says.join(' '), ...(vmid !== undefined && { vmid }) };
}

/** A destroy also takes the disks of guests that are stopped. */
async function describeDisks(
  { isDestroyed }: Server,
  ids: readonly string[],
  context: CheckContext,
): Promise<string[]> {
  if (ids.length === 0) return [];
  const { everything, reader } = context;
  const [guests, named] = await Promise.all([
    isDestroyed ? everything.guests() : guestsStillRunning(context),
    visibleGuestNamer(reader),
  ]);
  const readOne = async (one: Guest) => answerOf(await attempt(() => everything.guestDetailFromConfig(one)));
  const read = (await mapWithLimit(guests.slice(0, MOST_FOR_GUEST), readOne)).flatMap((one) => one ?? []);
  const users = read.filter((other) => ids.some((id) => hasDiskOn(other, id)));
  const names = named(users, MOST_NAMED);
  const harm = isDestroyed
    ? `Without it, the disks of ${names} there are gone.`
    : `While it is away, ${names} will hang on that storage.`;
  return [
    ...(users.length > 0 ? [harm] : []),
    ...(read.length < guests.length ? ['Not all guests could be checked for disks there.'] : []),
  ];
}

async function describeBackups(
  { isDestroyed, vmid }: Server,
  ids: readonly string[],
  { everything, reader }: CheckContext,
): Promise<string[]> {
  if (ids.length === 0) return [];
  const [jobs, guests, named] = await Promise.all([
    attempt(() => everything.backupJobs()),
    everything.guests(),
    visibleGuestNamer(reader),
  ]);
  const writing = answerOf(jobs)?.filter(({ storage = '' }) => ids.includes(storage)) ?? [];
  const users = guests.filter((guest) => guest.vmid !== vmid && writing.some((job) => backupJobIncludes(job, guest)));
  const backups = users.length > 0 ? `the backups of ${named(users, MOST_NAMED)} there` : 'the backups there';
  if (isDestroyed) return [`Without it, ${backups} cannot be read, and they are lost if they lie on its disks.`];
  return [`While it is away, ${backups} cannot be read or made.`];
}

export async function findServedStorages(
  guest: GuestDetail,
  servers: ReadonlyMap<string, string>,
  context: CheckContext,
) {
  // No guest serves its own disks, which spares most guests the question for their addresses.
  const others = [...servers].filter(([id]) => !hasDiskOn(guest, id));
  if (others.length === 0) return { guest, served: [] };
  const { ips } = await readAllAddresses(guest, context.everything);
  // Around a freeze, the guard of the client keeps this question from the agent.
  const reported =
    ips.length === 0 && guest.status === 'running' ? await askAgentForAddresses(guest, context) : undefined;
  if (reported && 'value' in reported) ips.push(...reported.value);
  const served = others.filter(([, host]) => isHostOf(host, guest.name, ips));
  if (!reported?.agent || served.length > 0) return { guest, served };
  return { guest, served, note: `Bascule cannot check now whether ${context.label(guest)} serves a storage.` };
}
