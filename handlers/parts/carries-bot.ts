import type { NetworkCard } from '../../src/core/cluster.ts';
import type { BotHome } from '../../src/core/command.ts';

/** Whether two host names mean the same machine, with or without its domain. */
export const isSameHost = (one: string, other: string): boolean => shortName(one) === shortName(other);

const shortName = (host: string): string => host.toLowerCase().split('.')[0] ?? '';

/** A guess, by name or by a MAC address. Inside Docker the bot sees neither of its machine. */
export function carriesBot({ host, macs = [] }: BotHome, name: string, cards: readonly NetworkCard[] = []): boolean {
  return isSameHost(name, host) || cards.some(({ mac }) => mac !== undefined && macs.includes(mac));
}
