import type { Guest, VisibleCluster } from '../cluster/cluster.ts';
import { Failed, fail } from '../failure.ts';
import { hasPrivilegeOnPath } from '../pve/token-privileges.ts';
import { findClosestMatch } from '../text/closest-match.ts';
import { listFirstNames } from '../text/format.ts';

/** People select guests with terms between commas. A term names one guest, or a group: `web1,102,tag:db,pool:staging`. */

export const MAX_GUESTS_PER_REQUEST = 100;
const MAX_GROUPS_NAMED = 10;

export interface GuestGroup {
  readonly kind: 'tag' | 'pool';
  readonly name: string;
}

export const isGroupKind = (word: string | undefined): word is GuestGroup['kind'] => word === 'tag' || word === 'pool';

export function readGuestGroup(term: string): GuestGroup | undefined {
  const [, label, name] = /^(\w+): ?([\w+./-]{1,128})$/.exec(term) ?? [];
  const kind = label?.toLowerCase();
  return isGroupKind(kind) && name !== undefined ? { kind, name } : undefined;
}

/** No name has a quote in it, so it does not matter what people have put them around. */
export function termsOfSelection(text: string): readonly string[] {
  const terms = text.replace(/["'`“”„‘’«»]/g, '').split(',');
  return terms.map((term) => term.trim()).filter((term) => term !== '');
}

export function isGuestSelection(text = ''): boolean {
  const terms = termsOfSelection(text);
  return terms.length > 1 || /^(?:tag|pool):/i.test(terms[0] ?? '');
}

/** A template is in no group: it has the tags of its clones, and is never meant with them. */
export function groupNamesOf({ pool, tags, template }: Guest, kind: GuestGroup['kind']): readonly string[] {
  if (template) return [];
  return kind === 'tag' ? tags : [pool ?? []].flat();
}

/** Two pools may differ only in case, so a pool's exact spelling comes first. */
export function guestsInGroup(guests: readonly Guest[], { kind, name }: GuestGroup): readonly Guest[] {
  const isExact = kind === 'pool' && guests.some(({ pool }) => pool === name);
  const isMeant = (own: string) => (isExact ? own === name : own.toLowerCase() === name.toLowerCase());
  return guests.filter((guest) => groupNamesOf(guest, kind).some(isMeant)).sort((a, b) => a.vmid - b.vmid);
}

/** Finds each guest once, in the order of the terms. Throws Failed for a term that matches none. */
export async function findSelectedGuests(
  terms: readonly string[],
  reader: VisibleCluster,
  { findsDestroyed }: { readonly findsDestroyed?: true } = {},
): Promise<readonly Guest[]> {
  const findOne = async (term: string) =>
    findsDestroyed ? (await findGuestOrDestroyed({ reader }, term)).guest : reader.findGuest(term);
  const found = new Map<number, Guest>();
  for (const term of terms) {
    const group = readGuestGroup(term);
    for (const guest of group ? await findGroup(group, reader) : [await findOne(term)]) found.set(guest.vmid, guest);
  }
  return [...found.values()];
}

async function findGroup(group: GuestGroup, reader: VisibleCluster): Promise<readonly Guest[]> {
  const { kind, name } = group;
  const guests = await reader.guests();
  const found = guestsInGroup(guests, group);
  if (found.length > 0) return found;
  const next = adviceForEmptyGroup(group, guests);
  if (kind === 'pool') await requireSightOfPool(name, reader, next);
  const what = `No guest with ${kind}:${name} was found`;
  return fail('not-found', { what, why: what, next });
}

export async function requireSightOfPool(name: string, reader: VisibleCluster, next: string): Promise<void> {
  if (!hasPrivilegeOnPath(await reader.permissions(), `/pool/${name}`, 'Pool.Audit'))
    fail('conflict', {
      what: `The guests of pool ${name} are unknown`,
      why: `The bot’s token lacks Pool.Audit on /pool/${name}, so Proxmox does not show whether it exists or what is in it`,
      next,
    });
}

/** It names only the groups of these guests, so it gives no hidden one away. */
export function adviceForEmptyGroup({ kind, name }: GuestGroup, guests: readonly Guest[]): string {
  const names = [...new Set(guests.flatMap((guest) => groupNamesOf(guest, kind)))].sort();
  const near = findClosestMatch(name.toLowerCase(), names);
  if (near !== undefined) return `did you mean ${kind}:${near}?`;
  if (names.length === 0) return 'name the guests, with commas between them';
  return `name the guests, or one of these ${kind}s: ${listFirstNames(names, MAX_GROUPS_NAMED)}`;
}

/** `ct reboot` is `vm reboot` for a VM. A command such as `snapshot create` serves both kinds. */
export const commandForKind = (command: string, type: Guest['type']): string =>
  command.replace(/^(?:ct|vm) /, type === 'lxc' ? 'ct ' : 'vm ');

/**
 * Finds a guest that exists, or one that was destroyed and has backups. Only a person who may restore the latter finds
 * it.
 */
export async function findGuestOrDestroyed(
  { reader }: { readonly reader: VisibleCluster },
  wanted: string,
  type?: Guest['type'],
  node?: string,
): Promise<{ readonly guest: Guest; readonly gone: boolean }> {
  try {
    return { guest: await reader.findGuest(wanted, type), gone: false };
  } catch (error) {
    if (!(error instanceof Failed) || error.failure.kind !== 'not-found') throw error;
    const guest = await reader.findDestroyedGuest(wanted, type, node);
    if (guest) return { guest, gone: true };
    throw error;
  }
}
