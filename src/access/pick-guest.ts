import { distance } from 'fastest-levenshtein';
import { linkToGuest } from '../core/chat/proxmox-links.ts';
import type { ClusterReader, Guest, GuestType } from '../core/cluster/cluster.ts';
import { fail } from '../core/failure.ts';
import { GUEST_WORD } from '../core/pve/type-words.ts';
import { asCode, cardText } from '../core/text/card-text.ts';
import { listFirstNames } from '../core/text/format.ts';

const TYPE_LABELS = { lxc: 'CT', qemu: 'VM' } as const;
const COMMAND_NOUNS = { lxc: 'ct', qemu: 'vm' } as const;

/** This matches a number as cards write it, and as people do: `102 off-query`, `CT102`, `#102`. */
const NUMBER_AND_NAME = /^(?:(?:ct|vm|lxc)[\s:-]?|#)?(\d+)(?: (\S+))?$/;

const MAX_SUGGESTIONS = 3;
const MAX_NAMELESS = 8;

/** The sentence is the same for what does not exist and for what is hidden from the person. */
export const describeNotFound = (kind: string, wanted: string): string =>
  `No ${kind} ${/^\d+$/.test(wanted) ? 'with the number' : 'named'} ${wanted} was found`;

/** The guests that somebody may mean by a number or a name. */
export function guestsCalled<G extends Pick<Guest, 'vmid' | 'name'>>(
  guests: readonly G[],
  wanted: string,
): readonly G[] {
  const typed = wanted.trim().toLowerCase();
  const named = guests.filter((guest) => String(guest.vmid) === typed || guest.name.toLowerCase() === typed);
  // A guest may be called vm101, so other spellings of a number count only where no name matches.
  if (named.length > 0) return named;
  const [, number, name] = NUMBER_AND_NAME.exec(typed) ?? [];
  return guests.filter((guest) => String(guest.vmid) === number && (!name || guest.name.toLowerCase() === name));
}

/** The guests whose name neither Proxmox nor monitoring knows. Any name may be theirs, but no other number. */
export function guestsPerhapsCalled<G extends Guest>(guests: readonly G[], wanted: string): readonly G[] {
  return /^\d+$/.test(wanted.trim()) ? [] : guests.filter(({ name }) => name === '');
}

/** Finds the guest that somebody means by a number or a name, or throws Failed. It never hints at any but these guests. */
export function pickGuest<G extends Guest>(guests: readonly G[], wanted: string, type?: GuestType): G {
  const typed = wanted.trim().toLowerCase();
  const hasType = (guest: Guest) => type === undefined || guest.type === type;
  const matches = guestsCalled(guests, wanted);

  if (matches.length === 0) {
    const [, number, name] = NUMBER_AND_NAME.exec(typed) ?? [];
    const numbered = guests.find(({ vmid }) => String(vmid) === number);
    if (numbered?.name && name !== undefined)
      return fail('bad-input', {
        what: `Which guest is meant: ${wanted}?`,
        why: `${numbered.vmid} is called ${numbered.name}, not ${name}`,
        next: `give the number or the name alone; if ${name} belongs to what follows, put that in quotes`,
      });
  }

  const found = matches.filter(hasType);
  if (found.length === 1) return found[0]!;
  if (found.length > 1) return failAsAmbiguous(found, wanted);
  if (matches.length === 1) return failAsOtherType(matches[0]!, wanted);

  const suggestions = similarGuests(guests.filter(hasType), typed);
  let next = cardText`list them with ${asCode(`{root}${COMMAND_NOUNS[type ?? 'lxc']} list`)}`;
  if (type === undefined) next = cardText`${next} and ${asCode('{root}vm list')}`;
  if (suggestions.length > 0) next = `did you mean ${suggestions.join(' or ')}?`;
  const label = type ? TYPE_LABELS[type] : 'guest';
  const nameless = guestsPerhapsCalled(guests.filter(hasType), wanted).map(({ vmid }) => String(vmid));
  if (nameless.length > 0)
    return fail('not-found', {
      what: `No ${label} ${wanted} was found`,
      why: `Proxmox does not report the name of ${listFirstNames(nameless, MAX_NAMELESS)} at the moment`,
      next: suggestions.length > 0 ? next : 'use the number of the guest instead of its name',
    });
  const what = describeNotFound(type ? GUEST_WORD[type] : 'guest', wanted);
  return fail('not-found', { what, why: what, next });
}

/** The list in which to look for a number or name. A guest comes before a template of the same name. */
export async function guestsOrTemplates(reader: Pick<ClusterReader, 'guests' | 'guestTemplates'>, wanted: string) {
  const guests = await reader.guests();
  if (guestsCalled(guests, wanted).length > 0) return guests;
  return [...guests, ...(await reader.guestTemplates())];
}

export function failAsTemplate(template: Guest): never {
  const { name, type, vmid } = template;
  return fail('not-found', {
    what: `${TYPE_LABELS[type]} ${vmid} ${name} is a template`,
    why: 'This command does not take templates',
    next: cardText`manage it in ${linkToGuest(template, 'Proxmox')}. ${asCode(`{root}show ${vmid}`)} shows its settings`,
  });
}

function similarGuests(guests: readonly Guest[], typed: string): readonly string[] {
  // Each is measured by its own length, or a long name would make its number similar to any word of three letters.
  const editsTo = (text: string) => {
    const edits = distance(typed, text);
    return edits <= Math.max(1, Math.floor(text.length / 3)) ? edits : Number.POSITIVE_INFINITY;
  };
  return guests
    .map((guest) => ({ guest, edits: Math.min(editsTo(guest.name.toLowerCase()), editsTo(String(guest.vmid))) }))
    .filter(({ edits }) => Number.isFinite(edits))
    .sort((a, b) => a.edits - b.edits)
    .slice(0, MAX_SUGGESTIONS)
    .map(({ guest }) => `${guest.vmid} ${guest.name}`);
}

/** Somebody who types `ct stop 200` at night must not believe that VM 200 is gone. */
function failAsOtherType({ name, type, vmid }: Guest, wanted: string): never {
  const wantedType = type === 'qemu' ? 'lxc' : 'qemu';
  const noun = COMMAND_NOUNS[type];
  return fail('not-found', {
    what: `There is no ${TYPE_LABELS[wantedType]} ${wanted}`,
    why: `${vmid} ${name} is a ${TYPE_LABELS[type]}`,
    next: cardText`use the ${noun} commands: ${asCode(`{root}${noun} show ${vmid}`)}`,
  });
}

/** Throws Failed because several guests have the name, or even the number, that somebody typed. */
export function failAsAmbiguous(found: readonly Guest[], wanted: string): never {
  const vmids = found.map(({ vmid }) => vmid);
  const first = vmids[0] ?? wanted;
  if (vmids.every((vmid) => vmid === first)) {
    const places = found.map(({ name, node }) => `${name} on ${node}`).join(', ');
    return fail('conflict', {
      what: `Not clear which guest is meant by ${wanted}`,
      why: `Proxmox lists ${found.length} guests with the number ${first}: ${places}`,
      next: 'check them in Proxmox',
    });
  }
  return fail('conflict', {
    what: `Several guests are called ${wanted}`,
    why: `${vmids.join(', ')} have that name`,
    next: `use the number: vmid:${first}`,
  });
}
