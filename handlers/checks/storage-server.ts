import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import { askGuestAgent } from '../../src/core/cluster/vm-addresses.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { isUnusedDisk } from '../../src/core/pve/volumes.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { readAllAddresses } from '../guest/current-address.ts';
import { interruptedBy } from './changes/interruptions.ts';
import { guestsStillRunning, MOST_FOR_GUEST, MOST_NAMED } from './gateway.ts';

/** A guest may be the NFS, SMB or iSCSI server of a storage, on which other guests hang while it is away. */
export const storageServerCheck = defineCheck({
  name: 'storage-server',
  effects: ['interrupts'],
  async inspect(changes, context) {
    const guests = interruptedBy(changes, context).guests.flatMap(({ vmid }) => context.configured(vmid) ?? []);
    const servers = answerOf(await attempt(() => context.everything.diskServers()));
    if (!servers) return { notes: ['Bascule cannot check whether this interrupts the server of a storage.'] };
    const found = await mapWithLimit(guests, (guest) => findServedStorages(guest, servers, context));
    const notes = found.flatMap(({ note }) => note ?? []);
    const serving = found.filter(({ served }) => served.length > 0);
    if (serving.length === 0) return { notes };
    const [running, named] = await Promise.all([guestsStillRunning(context), visibleGuestNamer(context.reader)]);
    const readOne = async (one: Guest) => answerOf(await attempt(() => context.everything.guestDetailFromConfig(one)));
    const read = (await mapWithLimit(running.slice(0, MOST_FOR_GUEST), readOne)).flatMap((one) => one ?? []);
    const risks = serving.map(({ guest, served }) => {
      const users = read.filter((other) => served.some(([id]) => usesStorage(other, id)));
      const storages = served.map(([id, host]) => `${id} (${host})`).join(' and ');
      let says = `${capitalize(context.label(guest))} serves the storage ${storages}.`;
      if (users.length > 0) says += ` While it is away, ${named(users, MOST_NAMED)} will hang on that storage.`;
      if (read.length < running.length) says += ' Not all guests could be checked for disks there.';
      return { code: 'storage-server' as const, says, vmid: guest.vmid };
    });
    return { risks, notes };
  },
});

export async function findServedStorages(
  guest: GuestDetail,
  servers: ReadonlyMap<string, string>,
  context: CheckContext,
) {
  // No guest serves its own disks, which spares most guests the question for their addresses.
  const others = [...servers].filter(([id]) => !usesStorage(guest, id));
  if (others.length === 0) return { guest, served: [] };
  const { ips } = await readAllAddresses(guest, context.everything);
  // Around a freeze, the guard of the client keeps this question from the agent.
  const reported = ips.length === 0 && guest.status === 'running' ? await askGuestAgent(guest, context) : undefined;
  if (reported && 'value' in reported) ips.push(...reported.value);
  const served = others.filter(([, host]) => ips.includes(canonicalIp(host) ?? '') || isNameOf(guest, host));
  if (!reported?.agent || served.length > 0) return { guest, served };
  return { guest, served, note: `Bascule cannot check now whether ${context.label(guest)} serves a storage.` };
}

const isNameOf = ({ name }: Guest, host: string): boolean =>
  !canonicalIp(host) && host.toLowerCase().split('.')[0] === name.toLowerCase().split('.')[0];

/** Containers also get at a storage by a bind mount of the folder in which their node has it. */
const usesStorage = ({ volumes }: GuestDetail, id: string): boolean =>
  volumes.some(
    ({ key, storage, volid }) =>
      !isUnusedDisk({ key }) && (storage === id || `${volid}/`.startsWith(`/mnt/pve/${id}/`)),
  );
