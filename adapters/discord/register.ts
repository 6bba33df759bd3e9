import { ApplicationCommandType, type REST, Routes } from 'discord.js';
import type { MenuEntry } from '../../src/core/chat/chat.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { canonicalJson } from '../../src/core/plans/plan.ts';
import { checkSnowflake } from './api.ts';
import { type DiscordCommand, discordCommands, type MenuLength, PERSON_MENU_LABEL } from './commands.ts';
import { failedFromDiscordError, isMissingPermission } from './errors.ts';
import { inviteUrl } from './invitation.ts';
import { closeRest, DISCORD_API, newImpatientRest } from './rest.ts';

export interface RegisterOptions extends MenuLength {
  readonly botToken: string;
  /** Without it, Discord is asked which application the token belongs to. */
  readonly applicationId?: string;
  readonly guildId: string;
  readonly apiUrl?: string;
  readonly signal?: AbortSignal;
}

/** The sorted names of the root commands that differ. `changed` is false when Discord had everything and was left alone. */
export interface CommandChanges {
  readonly changed: boolean;
  readonly added: readonly string[];
  readonly altered: readonly string[];
  readonly removed: readonly string[];
}

export interface Registered extends CommandChanges {
  readonly application: string;
}

type StoredCommand = Partial<DiscordCommand> & { readonly name: string };

/**
 * Makes the server's commands those of the menu: one bulk overwrite, and only when something differs, since Discord
 * allows 200 new commands a day (test/support/oracles/limits.json, discord.128). Throws Failed.
 */
export async function registerCommands(options: RegisterOptions, menu: readonly MenuEntry[]): Promise<Registered> {
  const { signal } = options;
  const rest = newImpatientRest(options.apiUrl ?? DISCORD_API, options.botToken);
  let application = options.applicationId;
  try {
    application ??= await fetchApplicationId(rest, signal);
    const wanted = discordCommands(menu, options);
    const difference = await compareCommands(rest, application, options.guildId, wanted, signal);
    if (difference.changed) await rest.put(commandsRoute(application, options.guildId), { body: wanted, signal });
    return { ...difference, application };
  } catch (error) {
    const failed = failedFromDiscordError(error, 'Slash commands NOT registered on Discord');
    if (application === undefined || !isMissingPermission(error)) throw failed;
    const why = 'The bot may not add commands to this server';
    throw new Failed({ ...failed.failure, why, next: `invite it again: ${inviteUrl(application)}` });
  } finally {
    closeRest(rest);
  }
}

const commandsRoute = (application: string, guild: string) =>
  Routes.applicationGuildCommands(checkSnowflake(application), checkSnowflake(guild));

export async function compareCommands(
  rest: REST,
  application: string,
  guild: string,
  wanted: readonly DiscordCommand[],
  signal?: AbortSignal,
): Promise<CommandChanges> {
  const stored = (await rest.get(commandsRoute(application, guild), { signal })) as StoredCommand[];
  return diffCommands(stored, wanted);
}

async function fetchApplicationId(rest: REST, signal?: AbortSignal): Promise<string> {
  const { id } = (await rest.get(Routes.currentApplication(), { signal })) as { id?: string };
  if (id) return id;
  return fail('unavailable', {
    what: 'Slash commands NOT registered on Discord',
    why: 'Discord did not say which app the token belongs to',
    next: 'give applicationId: Developer Portal, General Information',
  });
}

function diffCommands(stored: readonly StoredCommand[], wanted: readonly DiscordCommand[]): CommandChanges {
  const old = new Map(stored.map((command) => [command.name, comparable(command)]));
  const names = new Set(wanted.map((command) => command.name));
  const added = [...names].filter((name) => !old.has(name)).sort();
  const removed = [...old.keys()].filter((name) => !names.has(name)).sort();
  const altered = wanted
    .filter((command) => old.has(command.name) && old.get(command.name) !== comparable(command))
    .map((command) => command.name)
    .sort();
  return { changed: added.length + removed.length + altered.length > 0, added, altered, removed };
}

/**
 * A command as text to compare, without what Discord adds to it: ids, a version, and false or null for what we left
 * out.
 */
function comparable(command: StoredCommand): string {
  const { name, type = ApplicationCommandType.ChatInput, description, options = [] } = command;
  // Discord answers with the bit set as text, and with no contexts for a server's own commands.
  const permissions = String(command.default_member_permissions ?? null);
  return canonicalJson(withoutDefaults({ name, type, description, options, permissions }));
}

function withoutDefaults(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDefaults);
  if (value === null || typeof value !== 'object') return value;
  const fields = Object.entries(value).filter(([, field]) => !isDefault(field));
  return Object.fromEntries(fields.map(([key, field]) => [key, withoutDefaults(field)]));
}

const isDefault = (value: unknown): boolean =>
  value === null || value === false || (Array.isArray(value) && value.length === 0);

/** Describes the difference for the person at the terminal, with one line for each kind of change. */
export function describeCommandChanges({ changed, added, altered, removed }: CommandChanges): string[] {
  if (!changed) return ['Discord already has these commands. Nothing was changed.'];
  return Object.entries({ added, changed: altered, removed })
    .filter(([, names]) => names.length > 0)
    .map(([change, names]) => `${change}: ${names.map(asPeopleSeeIt).join(' ')}`);
}

const asPeopleSeeIt = (name: string): string => (name === PERSON_MENU_LABEL ? name : `/${name}`);
