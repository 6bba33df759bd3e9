import { discordCommands } from '../../../adapters/discord/commands.ts';
import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';

/** The bot's real commands, as Discord's picker lists them. */

export const { menu } = makeRegistry(commands, ['a'], sharedOptions);

export interface Part {
  readonly name: string;
  readonly description?: string;
  readonly type?: number;
  readonly options?: readonly Part[];
}

export function picker(shortMenu: boolean): ReadonlyMap<string, readonly Part[]> {
  const entries = discordCommands(menu, { shortMenu }).flatMap(({ name, options = [] }: Part) => {
    if (options[0]?.type !== 1) return [[`/${name}`, options] as const];
    return options.map((verb) => [`/${name} ${verb.name}`, verb.options ?? []] as const);
  });
  return new Map(entries);
}

export const full = picker(false);
