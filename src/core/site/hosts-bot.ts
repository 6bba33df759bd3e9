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

/** A search by MAC address reads the config of each running guest, so larger clusters are searched only by name. */
const MAX_CONFIGS = 100;

/** Returns the node on which the bot runs, directly or in a guest. */
export async function findNodeOfBot(reader: ClusterReader, bot: BotMachine): Promise<string | undefined> {
  const nodes = (await reader.nodes()).map(({ name }) => ({ name, node: name }));
  const running = (await reader.guests()).filter(({ status }) => status === 'running');
  const named = [...nodes, ...running].find(({ name }) => hostsBot(bot, name));
  if (named || (nodes.length > 1 && running.length > MAX_CONFIGS)) return named?.node;
  const details = await mapWithLimit(running, (guest) => reader.guestDetailFromConfig(guest));
  return details.find(({ name, networks }) => hostsBot(bot, name, networks))?.node;
}

export const ownNodeWarning = (node: string): string =>
  `Bascule seems to run on ${node}, so it cannot report a failure of that node.`;
