import { hostname, networkInterfaces } from 'node:os';
import type { BotLocation } from '../core/commands/command.ts';
import type { Config } from './schema.ts';

export const botMachine = () => ({ host: hostname(), macs: ownMacs() });

/** Says on which machine the bot runs and where it keeps its data. The login to its database is left out. */
export function botHome({ store, keys }: Pick<Config, 'store' | 'keys'>): BotLocation {
  const home = { ...botMachine(), keys };
  if ('file' in store) return { ...home, file: store.file };
  return { ...home, database: databaseOf(store.url) };
}

/** A sandbox may forbid listing the interfaces, as systemd's RestrictAddressFamilies does. Only the host name is known then. */
function ownMacs(): readonly string[] {
  try {
    const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return interfaces.filter(({ internal }) => !internal).map(({ mac }) => mac.toUpperCase());
  } catch {
    return [];
  }
}

function databaseOf(url: string): string {
  const parsed = URL.parse(url);
  if (!parsed) return 'PostgreSQL';
  const host = parsed.searchParams.get('host') ?? parsed.host;
  return host + parsed.pathname;
}
