import { toMs } from '../../src/core/basics/time-units.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { askAgentForAddresses } from '../../src/core/cluster/vm-addresses.ts';
import type { AddressHolders, CommandOption, ReadContext } from '../../src/core/commands/command.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { within } from '../../src/core/waiting/within.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import { defineOption } from '../options/define.ts';
import { readGuest } from '../options/guests.ts';
import { readAllAddresses } from './current-address.ts';

/** This file finds the guests of one cluster that have an address, in their settings or inside. */

type Sources = Pick<ReadContext, 'reader' | 'nodes'>;

/** A guest that has not been read by then counts as not searched. */
const SEARCH_MS = toMs(5);

export const orAddress = ({ summary, completes }: CommandOption<string>): CommandOption<string> =>
  defineOption({
    summary: `${summary}, or its address`,
    example: 'vmid:…',
    completes,
    read(text) {
      const address = canonicalIp(text);
      return address === undefined ? readGuest(text) : { value: address };
    },
  });

export async function findByAddress(
  address: string,
  guests: readonly Guest[],
  sources: Sources,
): Promise<AddressHolders> {
  const online = new Set((await sources.reader.nodes()).filter((node) => node.online).map(({ name }) => name));
  const answers = new Map<Guest, boolean | undefined>();
  let isLate = false;
  const search = mapWithLimit(guests, async (guest) => {
    if (guest.name === address) answers.set(guest, true);
    else if (!isLate && online.has(guest.node)) answers.set(guest, await hasAddress(guest, address, sources));
  });
  await within(SEARCH_MS, search);
  isLate = true;
  return {
    found: guests.filter((guest) => answers.get(guest) === true),
    unread: guests.filter((guest) => answers.get(guest) === undefined).length,
  };
}

/** The result is undefined if the guest may have addresses that cannot be read. */
async function hasAddress(guest: Guest, address: string, sources: Sources): Promise<boolean | undefined> {
  const detail = answerOf(await attempt(() => sources.reader.guestDetailFromConfig(guest)));
  if (!detail) return undefined;
  const { ips, isWhole } = await readAllAddresses(detail, sources.reader);
  if (ips.includes(address)) return true;
  if (guest.status === 'stopped') return false;
  if (guest.type === 'lxc') return isWhole ? false : undefined;
  return answerOf(await askAgentForAddresses(detail, sources))?.includes(address);
}
