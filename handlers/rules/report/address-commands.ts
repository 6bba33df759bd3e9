import type { ReadContext } from '../../../src/core/command.ts';
import { settingAtNextStart } from '../../../src/core/guest-settings.ts';
import { allInSlices } from '../../../src/core/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { bareIp, deriveAddress } from '../../guest/address.ts';
import type { GuestRulesReport } from '../breaches/all-guests.ts';

/** It matches a text without any character that a shell would interpret. */
const SHELL_SAFE = /^[\w.:,=/-]+$/;

/**
 * Returns the commands that give guests the address of their vmid. People type them, since a new address cuts connections,
 * and names and proxies elsewhere still lead to the old one. There is no command where another guest has that address.
 */
export async function addressFixCommands(
  { checked, facts }: GuestRulesReport,
  context: ReadContext,
): Promise<readonly string[]> {
  const { defaults, reader } = context;
  const taken = new Set(facts.guests.flatMap(({ networks }) => networks.map(({ ip }) => bareIp(ip))));
  const wrong = checked.filter(({ breaches }) => breaches.some(({ rule }) => rule === 'address'));
  const lines = await allInSlices(wrong, async ({ guest }) => {
    const wanted = deriveAddress(defaults.ct.address, guest.vmid);
    if (!('ip' in wanted) || taken.has(wanted.ip)) return [];
    const settings = answerOf(await attempt(() => reader.settings(guest)));
    const networkCard = settings && settingAtNextStart(settings, 'net0');
    if (networkCard === undefined || !SHELL_SAFE.test(networkCard)) return [];
    const changed = networkCard.replace(/(^|,)ip=[^,]*/, `$1ip=${wanted.cidr}`);
    return [`ssh root@${guest.node} pct set ${guest.vmid} --net0 ${changed}`];
  });
  return lines.flat();
}
