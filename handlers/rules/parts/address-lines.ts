import type { ReadContext } from '../../../src/core/command.ts';
import { settingOf } from '../../../src/core/guest-settings.ts';
import { allInSlices } from '../../../src/core/slices.ts';
import { bareIp, deriveAddress } from '../../parts/address.ts';
import { attempt } from '../../parts/guests.ts';
import type { Look } from './look.ts';

/** What has no sign that a shell would read. */
const PLAIN = /^[\w.:,=/-]+$/;

/**
 * A new address cuts connections, and names and proxies elsewhere still lead to the old one: so people type it. No line
 * where another guest has that address.
 */
export async function addressLines({ checked, known }: Look, context: ReadContext): Promise<readonly string[]> {
  const { defaults, reader } = context;
  const taken = new Set(known.guests.flatMap(({ networks }) => networks.map(({ ip }) => bareIp(ip))));
  const wrong = checked.filter(({ breaches }) => breaches.some(({ rule }) => rule === 'address'));
  const lines = await allInSlices(wrong, async ({ guest }) => {
    const wanted = deriveAddress(defaults.ct.address, guest.vmid);
    if (!('ip' in wanted) || taken.has(wanted.ip)) return [];
    const settings = await attempt(() => reader.settings(guest));
    const card = 'value' in settings ? settingOf(settings.value, 'net0') : undefined;
    if (card === undefined || !PLAIN.test(card)) return [];
    const changed = card.replace(/(^|,)ip=[^,]*/, `$1ip=${wanted.cidr}`);
    return [`ssh root@${guest.node} pct set ${guest.vmid} --net0 ${changed}`];
  });
  return lines.flat();
}
