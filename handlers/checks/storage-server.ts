import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest, GuestDetail, Volume } from '../../src/core/cluster/cluster.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { readAllAddresses } from '../guest/current-address.ts';
import { askGuestAgent } from '../guest/vm-addresses.ts';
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
    return { risks: (await mapWithLimit(guests, (guest) => findDangers(guest, servers, context))).flat() };
  },
});

async function findDangers(guest: GuestDetail, servers: ReadonlyMap<string, string>, context: CheckContext) {
  // No guest serves its own disks, which spares most guests the question for their addresses.
  const others = [...servers].filter(([id]) => !guest.volumes.some((volume) => isOnStorage(volume, id)));
  if (others.length === 0) return [];
  const { ips } = await readAllAddresses(guest, context.everything);
  if (ips.length === 0 && guest.status === 'running')
    ips.push(...(answerOf(await askGuestAgent(guest, context)) ?? []));
  const isThisGuest = (host: string) => ips.includes(canonicalIp(host) ?? '') || host.split('.')[0] === guest.name;
  const served = others.filter(([, host]) => isThisGuest(host));
  if (served.length === 0) return [];
  const running = (await guestsStillRunning(context)).filter(({ vmid }) => vmid !== guest.vmid);
  const readConfig = (other: Guest) => attempt(() => context.everything.guestDetailFromConfig(other));
  const read = (await mapWithLimit(running.slice(0, MOST_FOR_GUEST), readConfig)).flatMap((one) => answerOf(one) ?? []);
  const users = read.filter(({ volumes }) => volumes.some((volume) => served.some(([id]) => isOnStorage(volume, id))));
  const storages = served.map(([id, host]) => `${id} (${host})`).join(' and ');
  let says = `${capitalize(context.label(guest))} serves the storage ${storages}.`;
  const named = await visibleGuestNamer(context.reader);
  if (users.length > 0) says += ` While it is away, ${named(users, MOST_NAMED)} will hang on that storage.`;
  if (read.length < running.length) says += ' Not all guests could be checked for disks there.';
  return [{ code: 'storage-server' as const, says, vmid: guest.vmid }];
}

/** Containers also get at a storage by a bind mount of the folder in which their node has it. */
const isOnStorage = ({ key, storage, volid }: Volume, id: string): boolean =>
  !key.startsWith('unused') && (storage === id || `${volid}/`.startsWith(`/mnt/pve/${id}/`));
