import type { Plan } from './plan.ts';

/** Which guests of one cluster somebody may not see, for what the bot has stored: alerts, requests and the audit. */
export interface Sight {
  /** Whether there may be any. Where there is none, nothing has to be looked through. */
  readonly isLimited: boolean;
  /** Of a number that is surely a guest's, also of one that is gone. */
  hides(vmid: number): boolean;
  /** By number, the names of the hidden guests that the cluster has now. */
  readonly hidden: ReadonlyMap<number, string>;
}

export const SEES_ALL: Sight = { isLimited: false, hides: () => false, hidden: new Map() };

/** What is hidden from who asked for a plan, as far as the plan changes it. */
export function sightOfRequester({ guests = [] }: Pick<Plan, 'guests'>): Sight {
  const hidden = new Map(guests.filter(({ isHidden }) => isHidden).map(({ vmid, name }) => [vmid, name]));
  return { isLimited: hidden.size > 0, hides: (vmid) => hidden.has(vmid), hidden };
}

/**
 * Stored texts were written for people who see everything. They name a guest by its number, with or without its name:
 * `CT 104 db`, `ct:104`, `104-0`, `subvol-104-disk-0`. A part of an address and a number with a unit are no guests.
 */
const NUMBER = String.raw`(?<![\w.])(?:(?:CT|VM|[Gg]uest) )?(\d{3,9})(?!\w|\.\d| ?(?:%|(?:[KMGT]i?B|ms|s|min|h|d)\b))`;
const MENTION = new RegExp(`${NUMBER}(?= ([\\w.-]*\\w)|)`, 'g');

const HIDDEN = '(hidden)';
/** How many there are is not said either. */
const SEVERAL = /\(hidden\)(?:(?:, ?| and | or )\(hidden\))+/g;

export const namesHidden = (text: string, { hidden }: Sight): boolean =>
  [...text.matchAll(MENTION)].some(([, vmid]) => hidden.has(Number(vmid)));

export function withoutHidden(text: string, { hidden }: Sight): string {
  let [shown, from] = ['', 0];
  for (const { 0: mention, 1: vmid, 2: word, index } of text.matchAll(MENTION)) {
    const name = hidden.get(Number(vmid));
    if (name === undefined || index < from) continue;
    shown += `${text.slice(from, index)}${HIDDEN}`;
    from = index + mention.length + (word === name ? name.length + 1 : 0);
  }
  return `${shown}${text.slice(from)}`.replaceAll(SEVERAL, HIDDEN);
}

/** Plain JSON without what it says of hidden guests. Lists lose their entries about one, and texts its name. */
export function jsonWithoutHidden<T>(value: T, sight: Sight): T {
  if (!sight.isLimited) return value;
  if (typeof value === 'string') return withoutHidden(value, sight) as T;
  if (Array.isArray(value))
    return value.filter((entry) => !isAboutHidden(entry, sight)).map((entry) => jsonWithoutHidden(entry, sight)) as T;
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).filter(([key]) => !sight.hidden.has(Number(key)));
  return Object.fromEntries(entries.map(([key, inner]) => [key, jsonWithoutHidden(inner, sight)])) as T;
}

function isAboutHidden(entry: unknown, sight: Sight): boolean {
  if (typeof entry === 'number') return sight.hidden.has(entry);
  if (typeof entry !== 'object' || entry === null) return false;
  const { vmid, guest, job } = entry as Readonly<Record<string, unknown>>;
  if (typeof job === 'string' && namesHidden(job, sight)) return true;
  return [vmid, guest].some((number) => typeof number === 'number' && sight.hides(number));
}
