import type { Config } from '../config/schema.ts';
import type { Actor, Chat, Platform } from '../core/chat.ts';
import { Failed } from '../core/failure.ts';
import type { Person, RoleSource } from '../core/person.ts';
import { CHAT_SERVICES, isChatService, PLATFORM_IDS, PLATFORMS } from '../core/platforms.ts';
import type { Verdict } from '../core/policy.ts';
import { SeenNames } from './seen-names.ts';

/** Role every role includes whether the config says so or not. */
const BUILT_IN: Readonly<Record<string, readonly string[]>> = { viewer: [], operator: ['viewer'], admin: ['operator'] };

/** All roles and what each includes, the built-in ones first. */
export function roleTable(
  config: Pick<Config, 'roles'>,
): Readonly<Record<string, { readonly includes: readonly string[] }>> {
  const table: Record<string, { includes: readonly string[] }> = {};
  for (const [name, includes] of Object.entries(BUILT_IN)) table[name] = { includes };
  for (const [name, role] of Object.entries(config.roles))
    table[name] = { includes: [...new Set([...(BUILT_IN[name] ?? []), ...role.includes])] };
  return table;
}

/** Whoever could approve is called, but not the whole company. */
const MOST_CALLED = 5;

/** `Oscar, Nina or Vera`. */
export const either = (names: readonly string[]): string =>
  new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(names);

/** More names than these say less than the role. */
const MOST_NAMED = 3;

/** `slack:U0123456789`. */
const ACCOUNT = new RegExp(`^(${PLATFORM_IDS.join('|')}):([A-Za-z0-9._-]{1,64})$`);

export interface Found {
  readonly id: string;
  readonly name: string;
  readonly github?: string;
}

const AUTOMATION = 'automation:';

/** One of our schedules. Its id has a colon and no platform before it, so nobody of the config or a chat is called so. */
export function schedulePerson(name: string): Person {
  return { id: `${AUTOMATION}${name}`, name, roles: [], accounts: {}, automation: name };
}

interface FromGroups {
  readonly roles: readonly string[];
  /** Roles of groups that nobody can tell the members of, and why. */
  readonly unknown: ReadonlyMap<string, string>;
}

/** A role that somebody holds anyway is no doubt. */
function doubtOf({ unknown }: FromGroups, held: readonly string[]): { readonly doubt?: string } {
  const unsure = [...unknown.keys()].filter((role) => !held.includes(role)).sort();
  const why = unknown.get(unsure[0] ?? '');
  return why === undefined ? {} : { doubt: `group roles are unknown (${unsure.join(', ')}): ${why}` };
}

/** Who is who. Only stable platform ids identify anybody; names are for display. */
export class People {
  readonly #config: Pick<Config, 'people' | 'roles' | 'everyone'>;
  readonly #chats: ReadonlyMap<Platform, Chat>;
  readonly #table: ReturnType<typeof roleTable>;
  readonly #names: SeenNames;

  constructor(
    config: Pick<Config, 'people' | 'roles' | 'everyone'>,
    chats: readonly Chat[],
    names: SeenNames = new SeenNames(),
  ) {
    this.#config = config;
    this.#names = names;
    this.#chats = new Map(chats.map((chat) => [chat.platform, chat]));
    this.#table = roleTable(config);
  }

  /**
   * The person behind an account with the roles held now (how old a membership may be is the adapters' promise,
   * see Chat). A platform that cannot say who is in a group gives no role from it; `doubt` then says so.
   */
  async identify(
    actor: Pick<Actor, 'platform' | 'id' | 'name'>,
  ): Promise<{ readonly person: Person; readonly doubt?: string }> {
    if (actor.platform === 'bot') return { person: schedulePerson(actor.id) };
    const { platform } = actor;
    const listed = Object.entries(this.#config.people).find(([, entry]) => entry[platform] === actor.id);
    const held = new Set(listed?.[1].roles ?? []);
    if (this.#config.everyone === 'viewer') held.add('viewer');
    const groups = await this.#fromGroups({ platform, id: actor.id });
    for (const role of groups.roles) held.add(role);
    const roles = this.#expand(held);
    const accounts: Record<string, string> = {};
    for (const site of [...PLATFORM_IDS, 'github'] as const) {
      const account = site === platform ? actor.id : listed?.[1][site];
      if (account !== undefined) accounts[site] = account;
    }
    const id = listed?.[0] ?? `${platform}:${actor.id}`;
    // Who is looked up by id, or met in an event of Slack, comes without a name.
    if (!listed && actor.name !== actor.id && actor.name !== id) this.#names.learn(id, actor.name);
    return {
      person: { id, name: this.nameOf(id), roles, accounts },
      ...doubtOf(groups, roles),
    };
  }

  /**
   * Somebody `identify` is in doubt about, with the roles of groups as the platform told them last: for what only ever
   * stops something. Who asked for what is to be stopped held a role then.
   */
  whoStops(person: Person, { platform, id }: Pick<Actor, 'platform' | 'id'>, requester?: string): Person {
    const last = this.#groupRoles(platform).filter(
      ([, groups]) => this.#chats.get(platform as Platform)?.lastGroupsOf(id, groups).length,
    );
    const own = person.id === requester ? ['viewer'] : [];
    return { ...person, roles: this.#expand([...person.roles, ...last.map(([role]) => role), ...own]) };
  }

  /** Somebody by id, with the roles held now; by their account on that platform where they have one there. */
  async lookUp(id: string, platform: Platform): ReturnType<People['identify']> {
    const [, on, account] = ACCOUNT.exec(id) ?? [];
    if (on !== undefined && account !== undefined)
      return this.identify({ platform: on as Platform, id: account, name: id });
    const entry = this.#config.people[id];
    const there = [platform, ...PLATFORM_IDS].find((one) => entry?.[one] !== undefined);
    if (there !== undefined) return this.identify({ platform: there, id: entry?.[there] ?? '', name: id });
    return { person: { id, name: entry?.name ?? id, roles: this.#expand(entry?.roles ?? []), accounts: {} } };
  }

  /** What gives somebody roles, for whoever is to take them away; what `everyone` has is not told. */
  async sourcesOf(id: string): Promise<readonly RoleSource[]> {
    const [, on, account] = ACCOUNT.exec(id) ?? [];
    const entry = this.#config.people[id];
    const groups = CHAT_SERVICES.map(async (from) => {
      const own = from === on ? account : entry?.[from];
      if (own === undefined) return { from, roles: [] };
      const found = await this.#fromGroups({ platform: from, id: own });
      return { from, roles: found.roles, ...doubtOf(found, found.roles) };
    });
    const all = [{ from: 'config' as const, roles: entry?.roles ?? [] }, ...(await Promise.all(groups))];
    return all.filter((source) => source.roles.length > 0 || 'doubt' in source);
  }

  /**
   * Somebody by key, by `@name` as typed, by a mention of their account on this platform, or by `<platform>:<id>`, which
   * is what the people who are not listed are called. Display names decide nothing.
   */
  find(text: string, platform: Platform): Found | undefined {
    const mentioned = /^<@!?([A-Za-z0-9]+)(\|[^>]*)?>$/.exec(text.trim())?.[1];
    const [, on = platform, account = mentioned] = ACCOUNT.exec(text.trim()) ?? [];
    if (account !== undefined) {
      const found = Object.entries(this.#config.people).find(([, entry]) => entry[on as Platform] === account);
      return found ? this.#listed(found[0]) : { id: `${on}:${account}`, name: this.nameOf(`${on}:${account}`) };
    }
    const asked = text.trim().replace(/^@/, '').toLowerCase();
    const id = Object.keys(this.#config.people).find((key) => key.toLowerCase() === asked);
    return id === undefined ? undefined : this.#listed(id);
  }

  /** Who was not listed has the id of an account; once the config lists that account, what they were given is theirs still. */
  currentId(id: string): string {
    const [, on, account] = ACCOUNT.exec(id) ?? [];
    if (account === undefined) return id;
    return Object.entries(this.#config.people).find(([, entry]) => entry[on as Platform] === account)?.[0] ?? id;
  }

  /**
   * Whether these cannot be one human with two accounts: the config tells them apart, or both have an account on one
   * platform. Somebody who is not listed may well be somebody else on another platform.
   */
  surelyTwo(one: string, other: string): boolean {
    if (one === other) return false;
    if ([one, other].some((id) => id.startsWith(AUTOMATION))) return true;
    const [ours, theirs] = [this.#accountsOf(one), this.#accountsOf(other)];
    if (ours.listed && theirs.listed) return true;
    return ours.platforms.some((platform) => theirs.platforms.includes(platform));
  }

  /** An id that names no account comes from the config, if perhaps from an older one. */
  #accountsOf(id: string): { readonly listed: boolean; readonly platforms: readonly string[] } {
    const [, on] = ACCOUNT.exec(id) ?? [];
    if (on !== undefined) return { listed: false, platforms: [on] };
    const entry = this.#config.people[id];
    return { listed: true, platforms: PLATFORM_IDS.filter((platform) => entry?.[platform] !== undefined) };
  }

  /** Whom to call for a role on that platform: groups that give it there, then people the config gives it, but for some. */
  holders(role: string, platform: Platform, except: readonly string[]): readonly string[] {
    const groups = this.#groupRoles(platform)
      .filter(([name]) => this.#expand([name]).includes(role))
      .flatMap(([, ids]) => (isChatService(platform) ? ids.map(PLATFORMS[platform].mentionOfGroup) : []));
    const accounts = Object.entries(this.#config.people).flatMap(([id, entry]) => {
      const account = entry[platform];
      const may = account !== undefined && !except.includes(id) && this.#expand(entry.roles).includes(role);
      return may ? [account] : [];
    });
    return [...groups, ...accounts].slice(0, MOST_CALLED);
  }

  /** `an operator (Oscar or Nina)`; the role alone where a group of a platform gives it to people nobody here knows. */
  whoHas(role: string, except: readonly string[] = []): string {
    const names = this.namesWith(role, except);
    const called = Object.hasOwn(BUILT_IN, role)
      ? `${/^[aeiou]/.test(role) ? 'an' : 'a'} ${role}`
      : `somebody with role ${role}`;
    return names.length > 0 ? `${called} (${either(names)})` : called;
  }

  /** Everybody who has a role, by name; nobody where that is not known, or where they are many. */
  namesWith(role: string, except: readonly string[] = []): readonly string[] {
    const byGroup = PLATFORM_IDS.flatMap((platform) => this.#groupRoles(platform)).some(
      ([name, groups]) => groups.length > 0 && this.#expand([name]).includes(role),
    );
    const names = Object.entries(this.#config.people).flatMap(([id, entry]) =>
      !except.includes(id) && this.#expand(entry.roles).includes(role) ? [entry.name ?? id] : [],
    );
    return byGroup || names.length > MOST_NAMED ? [] : names;
  }

  /** Whom somebody asks who may not do it: who has the next role up. */
  whomToAsk({ id, roles }: Pick<Person, 'id' | 'roles'>, { policies }: Pick<Verdict, 'policies'>): string {
    if (roles.includes('admin')) return '{root}whoami shows what you may do';
    // A rule that forbids may bind them as well, so they are not asked to do it instead.
    const about = policies.length > 0 ? ' about that rule' : '';
    return `ask ${this.whoHas(roles.includes('operator') ? 'admin' : 'operator', [id])}${about}`;
  }

  /**
   * Who may press a button, as far as the config tells. A group gives roles to people nobody here knows, listed ones
   * among them: somebody stands for each group role, and one for all of them.
   */
  get mayBeHere(): readonly Person[] {
    const groups = PLATFORM_IDS.flatMap((platform) => this.#groupRoles(platform)).filter(([, ids]) => ids.length > 0);
    const byGroup = [...new Set(groups.map(([role]) => role))];
    const all = this.#config.everyone === 'viewer' ? ['viewer'] : [];
    const somebody = (id: string, roles: readonly string[]): Person => ({
      id,
      name: id,
      roles: this.#expand([...all, ...roles]),
      accounts: {},
    });
    const unknown = [[], ...byGroup.map((role) => [role]), byGroup].map((roles) => somebody('somebody', roles));
    const listed = Object.entries(this.#config.people).flatMap(([id, { roles }]) => [
      somebody(id, roles),
      ...(byGroup.length > 0 ? [somebody(id, [...roles, ...byGroup])] : []),
    ]);
    return [...listed, ...unknown];
  }

  /** Everybody in the config. */
  get listed(): readonly Found[] {
    return Object.keys(this.#config.people).map((id) => this.#listed(id));
  }

  #listed(id: string): Found {
    const { name, github } = this.#config.people[id] ?? {};
    return { id, name: name ?? id, ...(github ? { github } : {}) };
  }

  /** Name for cards: that of the config, or else what their platform calls them; the id where neither is known. */
  nameOf(id: string): string {
    if (id.startsWith(AUTOMATION)) return `schedule ${id.slice(AUTOMATION.length)}`;
    const entry = this.#config.people[id];
    if (entry) return entry.name ?? id;
    const taken = Object.entries(this.#config.people).flatMap(([key, { name }]) => [key, name ?? key]);
    return this.#names.of(id, taken) ?? id;
  }

  /** Each role with the groups of that platform that give it. */
  #groupRoles(platform: Actor['platform']): readonly (readonly [role: string, groups: readonly string[]])[] {
    if (!isChatService(platform)) return [];
    const { groupsSetting } = PLATFORMS[platform];
    return Object.entries(this.#config.roles).map(([name, role]) => [name, role[groupsSetting]]);
  }

  /** Group by group: one that was deleted must not take the roles of the others along. */
  async #fromGroups(actor: { readonly platform: Platform; readonly id: string }): Promise<FromGroups> {
    const roles = new Set<string>();
    const unknown = new Map<string, string>();
    const chat = this.#chats.get(actor.platform);
    const rows = chat ? this.#groupRoles(actor.platform) : [];
    const ask = async (name: string, group: string) => {
      try {
        if ((await chat?.groupsOf(actor.id, [group]))?.length) roles.add(name);
      } catch (error) {
        if (!(error instanceof Failed)) throw error;
        unknown.set(name, error.failure.why);
      }
    };
    await Promise.all(rows.flatMap(([name, groups]) => groups.map((group) => ask(name, group))));
    return { roles: [...roles].sort(), unknown };
  }

  #expand(held: Iterable<string>): readonly string[] {
    const all = new Set<string>();
    const add = (role: string): void => {
      if (all.has(role)) return;
      all.add(role);
      for (const included of this.#table[role]?.includes ?? []) add(included);
    };
    for (const role of held) add(role);
    return [...all].sort();
  }
}
