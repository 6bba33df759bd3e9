import { hostname, networkInterfaces } from 'node:os';
import type { BotHome } from '../core/command.ts';
import type { Config } from './schema.ts';

/** Nothing of the login to its database. */
export function botHome({ store, keys }: Pick<Config, 'store' | 'keys'>): BotHome {
  const places = 'file' in store ? { file: store.file } : { database: databaseOf(store.url) };
  return { host: hostname(), macs: ownMacs(), keys, ...places };
}

/** A sandbox may forbid the question, as systemd's RestrictAddressFamilies does. The name is then all there is. */
function ownMacs(): readonly string[] {
  try {
    const cards = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return cards.filter(({ internal }) => !internal).map(({ mac }) => mac.toUpperCase());
  } catch {
    return [];
  }
}

function databaseOf(url: string): string {
  const parsed = URL.parse(url);
  return parsed ? `${parsed.searchParams.get('host') ?? parsed.host}${parsed.pathname}` : 'PostgreSQL';
}
