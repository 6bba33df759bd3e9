import type { ClusterReader, NetworkCard } from '../cluster/cluster.ts';
import type { BotLocation } from '../commands/command.ts';
import { mapWithLimit } from '../waiting/slices.ts';

type BotMachine = Pick<BotLocation, 'host' | 'macs'>;

/** Whether two host names mean the same machine, with or without its domain. */
export const isSameHost = (host: string, other: string): boolean => shortName(host) === shortName(other);

const shortName = (host: string): string => host.toLowerCase().split('.')[0] ?? '';

/** Guesses by name or MAC address whether the bot runs on this machine. Docker shows only the name, with `uts: host`. */
export function hostsBot({ host, macs = [] }: BotMachine, name: string, cards: readonly NetworkCard[] = []): boolean {
  return isSameHost(name, host) || cards.some(({ mac }) => mac !== undefined && macs.includes(mac));
}

/** Returns the name of a single host, if the bot runs on it or in one of its guests. */
export async function findOnlyHostOfBot(reader: ClusterReader, bot: BotMachine): Promise<string | undefined> {
  const [node, ...others] = await reader.nodes();
  if (!node || others.length > 0) return undefined;
  const running = (await reader.guests()).filter(({ status }) => status !== 'stopped');
  if ([node, ...running].some(({ name }) => hostsBot(bot, name))) return node.name;
  const details = await mapWithLimit(running, (guest) => reader.guestDetailFromConfig(guest));
  return details.some(({ name, networks }) => hostsBot(bot, name, networks)) ? node.name : undefined;
}

export const onlyHostWarning = (node: string): string =>
  `Bascule seems to run on ${node}, the only host, so it cannot report a failure of that host.`;
