import { z } from 'zod';
import { maybe, num } from '../../../../core/pve/answers/fields.ts';
import { name, rows, text } from '../../read.ts';

/** What a drive says of itself, as `disks/list` and `disks/smart` of Proxmox hand it on (pve-storage 9.1). */

export type Counter = 'pending' | 'reallocated' | 'uncorrectable' | 'media';
export type Counters = Partial<Record<Counter, number>>;

export interface Smart {
  /** None where the drive gives no verdict. */
  readonly health?: string;
  readonly wear?: WearValue;
  readonly counters?: Counters;
}

export interface WearValue {
  /** Percent. */
  readonly value: number;
  /** What it counts, where that is certain. Most count the life that is left. */
  readonly counts?: 'left' | 'used';
}

export const isPassed = (health: string): boolean => /^(PASSED|OK)$/i.test(health);

const verdict = maybe(
  name
    .transform((said) => said.trim().slice(0, 100))
    .refine((said) => !/^$|^(UNKNOWN|N\/A|SMART Disabled)/i.test(said)),
);
const known = maybe(name.refine((said) => said !== 'unknown'));

/** Some drives begin at 200 or 253, which is no percentage. An NVMe drive goes on counting below 0. */
function wearOf(value: number | undefined, counts?: WearValue['counts']): WearValue | undefined {
  if (value === undefined || value > 100) return undefined;
  return { value: Math.max(Math.round(value), 0), ...(counts && { counts }) };
}

export const listedDrive = z
  .object({
    devpath: name,
    parent: maybe(name),
    type: maybe(name),
    model: known,
    serial: known,
    wwn: known,
    health: verdict,
    wearout: maybe(num),
  })
  .transform(({ health, wearout, ...drive }) => {
    const isDefined = drive.type === 'nvme' || drive.devpath.startsWith('/dev/nvme');
    return { ...drive, smart: { health, wear: wearOf(wearout, isDefined ? 'left' : undefined) } satisfies Smart };
  });
export type ListedDrive = z.output<typeof listedDrive>;

const attribute = z.object({ id: num, name, value: maybe(num), raw: z.union([text, num.transform(String)]) });
type Attribute = z.output<typeof attribute>;

const answer = z.object({
  health: verdict,
  wearout: maybe(num),
  attributes: z.unknown().optional(),
  text: maybe(text),
});

export function readSmart(data: unknown): Smart | undefined {
  const read = answer.safeParse(data).data;
  if (!read) return undefined;
  const attributes = rows(attribute, read.attributes);
  return {
    health: read.health,
    wear: wearOf(read.wearout, 'left') ?? wearAmong(attributes),
    counters: { ...countersAmong(attributes), ...countersIn(read.text ?? '') },
  };
}

/** Vendors give the same number to other things, so the name must fit too. */
const COUNTERS: readonly (readonly [Counter, id: number, name: RegExp])[] = [
  ['reallocated', 5, /Realloc|Retired/],
  ['uncorrectable', 187, /Uncorrect/],
  ['pending', 197, /^(Current_)?Pending_Sector/],
  ['uncorrectable', 198, /Uncorrect/],
];

/** A raw value may go on with more: `8 (2 1)`. */
const rawOf = ({ raw }: Attribute): number | undefined => num.safeParse(/^\d+\b/.exec(raw)?.[0]).data;

function countersAmong(attributes: readonly Attribute[]): Counters {
  const counters: Counters = {};
  for (const [counter, id, pattern] of COUNTERS) {
    const found = attributes.find((one) => one.id === id && pattern.test(one.name));
    const raw = found && rawOf(found);
    if (raw !== undefined) counters[counter] = Math.max(raw, counters[counter] ?? 0);
  }
  return counters;
}

/** NVMe and SAS drives answer in words, and smartctl groups the digits as the node's language does. */
function countersIn(said: string): Counters {
  const after = (label: string) => {
    const digits = new RegExp(`^${label}: *(\\d[\\d,.']*)`, 'm').exec(said)?.[1];
    return digits === undefined ? undefined : Number(digits.replace(/\D/g, ''));
  };
  const media = after('Media and Data Integrity Errors');
  const reallocated = after('Elements in grown defect list');
  return { ...(media !== undefined && { media }), ...(reallocated !== undefined && { reallocated }) };
}

/** In the order in which Proxmox prefers them, so that both of its answers give the same value. */
const WEAR_NAMES = [
  /Media_Wearout_Indicator/,
  /SSD_Life_Left/,
  /Wear_Leveling_Count/,
  /Perc_Write\/Erase_Ct_BC/,
  /Life(time)?_(Remain|Left)|Remaining_Lifetime/,
  /Life(time)?_Used/,
];

/** The attribute in which SSDs of WD and SanDisk count what is used, under a name by which others count what is left. */
const COUNTS_UP = 230;

function wearAmong(attributes: readonly Attribute[]): WearValue | undefined {
  const [found] = WEAR_NAMES.flatMap((pattern) => attributes.filter((one) => pattern.test(one.name)));
  if (found?.value === undefined) return undefined;
  const isUsed = found.id === COUNTS_UP || (found.name.endsWith('Used') && rawOf(found) === found.value);
  // A high value there may as well come from a firmware that counts down.
  return wearOf(found.value, isUsed && found.value < 50 ? 'used' : undefined);
}
