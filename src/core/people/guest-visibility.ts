import type { Advice, CardText } from '../chat/card.ts';
import type { Plan } from '../plans/plan.ts';
import { cardText, cardTextParts } from '../text/card-text.ts';

/**
 * Which guests of one cluster a person may not see. It filters what the bot has stored: alerts, requests and the audit.
 */
export interface GuestVisibility {
  /** Whether any guest may be hidden. If none is, nothing has to be filtered. */
  readonly isLimited: boolean;
  /** Call it only with a number that is certainly a vmid. It also answers for guests that no longer exist. */
  hides(vmid: number): boolean;
  /** The names of the hidden guests that exist now, by vmid. */
  readonly hidden: ReadonlyMap<number, string>;
}

export const SEES_ALL: GuestVisibility = { isLimited: false, hides: () => false, hidden: new Map() };

export function visibilityOfRequester({ guests = [] }: Pick<Plan, 'guests'>): GuestVisibility {
  const hidden = new Map(guests.filter(({ isHidden }) => isHidden).map(({ vmid, name }) => [vmid, name]));
  return { isLimited: hidden.size > 0, hides: (vmid) => hidden.has(vmid), hidden };
}

/**
 * Stored texts were written for people who see everything. They name a guest by its vmid, with or without its name:
 * `CT 104 db`, `ct:104`, `104-0`, `subvol-104-disk-0`. An address, port, error code or number with a unit is no guest.
 */
const VMID_PATTERN = String.raw`(?<![\w.]|\b(?:error|HTTP|port) )(?:(?:CT|VM|[Gg]uest) )?(\d{3,9})(?!\w|\.\d| ?(?:%|(?:[KMGT]i?B|ms|s|min|h|d)\b))`;
/** It captures the vmid, and the following word, which may be the guest's name. */
const GUEST_MENTION = new RegExp(`${VMID_PATTERN}(?= ([\\w.-]*\\w)|)`, 'g');

const HIDDEN = '(hidden)';
/** A list of hidden guests becomes a single one, so that their number is hidden too. */
const SEVERAL_HIDDEN = /\(hidden\)(?:(?:, ?| and | or )\(hidden\))+/g;

export const mentionsHiddenGuest = (text: string, { hidden }: GuestVisibility): boolean =>
  [...text.matchAll(GUEST_MENTION)].some(([, vmid]) => hidden.has(Number(vmid)));

/** Outside text has no parts. It is searched for vmids, also inside a word such as `tap104i0`, and for names. */
function quotesHiddenGuest(text: string, sight: GuestVisibility): boolean {
  if (mentionsHiddenGuest(text.replace(/_|(?<=[a-z])(?=\d)|(?<=\d)(?=[a-z]\d)/gi, ' '), sight)) return true;
  // These are guests for certain, also if they no longer exist.
  const certain = text.matchAll(/\b(?:ct|vm|guest|subvol|base|lxc|qemu)[ :/-](\d{3,9})\b/gi);
  if (certain.some(([, vmid]) => sight.hides(Number(vmid)))) return true;
  const asWords = (words: string) => ` ${words.toLowerCase().replace(/[^a-z0-9]+/g, ' ')} `;
  const words = asWords(text);
  return sight.hidden.values().some((name) => name !== '' && words.includes(asWords(name)));
}

/** Whether a text names or counts a hidden guest, or may do so. */
export function revealsHidden(text: CardText, sight: GuestVisibility): boolean {
  return cardTextParts(text).some((part) => {
    if (typeof part === 'string' || !sight.isLimited) return false;
    if ('vmids' in part) return part.vmids === 'unknown' || part.vmids.some((vmid) => sight.hides(vmid));
    return 'isQuoted' in part && quotesHiddenGuest(part.says, sight);
  });
}

/** For a text that cannot be left out, such as a title. */
export function redactText(text: CardText, sight: GuestVisibility): CardText {
  const parts = cardTextParts(text).map((part, index, all) => {
    if (!revealsHidden([part], sight)) return part;
    // The parts of an aside are hidden as one.
    return [all[index - 1], part].every((one) => typeof one === 'object' && 'isAside' in one) ? '' : HIDDEN;
  });
  return cardText`${parts}`;
}

export function visibleAdvice(advice: Advice, sight: GuestVisibility): Advice {
  const { id, needs, says, otherwise, further, shell } = advice;
  const isShown = (line: CardText) => !revealsHidden(line, sight);
  return {
    ...(isShown(says) ? advice : { id, needs }),
    says: redactText(says, sight),
    otherwise: otherwise && redactText(otherwise, sight),
    further: further?.filter(isShown),
    shell: shell?.filter(isShown),
  };
}

export function redactHiddenGuests(text: string, { hidden }: GuestVisibility): string {
  let redacted = '';
  let position = 0;
  for (const { 0: mention, 1: vmid, 2: nextWord, index } of text.matchAll(GUEST_MENTION)) {
    const name = hidden.get(Number(vmid));
    if (name === undefined || index < position) continue;
    redacted += `${text.slice(position, index)}${HIDDEN}`;
    position = index + mention.length;
    if (nextWord === name) position += ` ${name}`.length;
  }
  redacted += text.slice(position);
  return redacted.replaceAll(SEVERAL_HIDDEN, HIDDEN);
}

/**
 * Removes what plain JSON says about hidden guests. Lists lose their entries about such a guest, and texts its name.
 */
export function redactHiddenGuestsInJson<T>(value: T, visibility: GuestVisibility): T {
  if (!visibility.isLimited) return value;
  if (typeof value === 'string') return redactHiddenGuests(value, visibility) as T;
  if (Array.isArray(value)) {
    const visible = value.filter((entry) => !isAboutHidden(entry, visibility));
    return visible.map((entry) => redactHiddenGuestsInJson(entry, visibility)) as T;
  }
  if (typeof value !== 'object' || value === null) return value;
  // A script is sent as it is, and is shown so: the number in `chmod 600` is no guest.
  if ('verb' in value && 'asIs' in value && 'args' in value && !isAboutHidden(value.args, visibility)) return value;
  const entries = Object.entries(value).filter(([key]) => !visibility.hidden.has(Number(key)));
  return Object.fromEntries(entries.map(([key, inner]) => [key, redactHiddenGuestsInJson(inner, visibility)])) as T;
}

function isAboutHidden(entry: unknown, visibility: GuestVisibility): boolean {
  if (typeof entry === 'number') return visibility.hidden.has(entry);
  if (typeof entry !== 'object' || entry === null) return false;
  const { vmid, guest, job } = entry as Readonly<Record<string, unknown>>;
  if (typeof job === 'string' && mentionsHiddenGuest(job, visibility)) return true;
  return [vmid, guest].some((number) => typeof number === 'number' && visibility.hides(number));
}
