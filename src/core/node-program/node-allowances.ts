import { MINUTE } from '../basics/time-units.ts';

/**
 * The lists `siteScripts` and `units` of /etc/bascule-node.json, in which root says what the verbs `script.run`,
 * `unit.restart` and `unit.log` may do. The node checks every request against them by itself.
 */

/** A request to a node ends after an hour, and ending a script that hangs takes a little time too. */
export const MAX_SCRIPT_SECONDS = 55 * MINUTE;
export const MAX_UNIT_LOG_LINES = 200;

/** No value is empty, begins with a dash or holds a control character, whatever an entry says. */
const PLAIN_ARGUMENT = /^(?!-)[^\p{Cc}\u2028\u2029]{1,256}$/u;

export interface NodeAllowances {
  readonly siteScripts: readonly AllowedScript[];
  readonly units: readonly AllowedUnits[];
}

/** One entry of `siteScripts`. */
export interface AllowedScript {
  readonly name: string;
  /** The SHA-256 of the script's text in UTF-8, in lower-case hex. */
  readonly sha256: string;
  /**
   * The containers and VMs in which it may run: `103`, `200-299`. They must be among the node's `vmids` too. Names and
   * tags cannot stand here, because the bot can change those.
   */
  readonly guests: readonly string[];
  /** Whether it may run on the node itself. */
  readonly node: boolean;
  /** The longest time limit that a request may ask for. */
  readonly seconds: number;
  /** What the script gets as `$1`, `$2` and so on. */
  readonly args: readonly AllowedArgument[];
}

/** An `optional` argument that is left out arrives as an empty text, so that the others keep their places. */
export type AllowedArgument = { readonly name: string; readonly optional?: boolean } & (
  | { readonly choices: readonly string[] }
  /** A whole number. `min` is at least 0, since no value begins with a dash, and `max` has at most 15 digits. */
  | { readonly min: number; readonly max: number }
  /** The pattern must match the whole value, and must pass {@link isPortablePattern}. */
  | { readonly pattern: string; readonly maxLength: number }
);

/** One entry of `units`: in each of these guests, these units may be restarted, and the log of those may be read. */
export interface AllowedUnits {
  readonly guests: readonly string[];
  readonly restart: readonly string[];
  readonly log: readonly string[];
}

export const UNIT_USES = ['restart', 'log'] as const;
export type UnitUse = (typeof UNIT_USES)[number];

/** What the bot's config wants of all nodes of a cluster. A script names the nodes on which it may run itself. */
export interface WantedAllowances {
  readonly siteScripts: readonly (Omit<AllowedScript, 'node'> & { readonly nodes: readonly string[] })[];
  /** The SHA-256 of setup scripts and templates, for the list `scripts`. */
  readonly scripts?: readonly string[];
  readonly units: readonly AllowedUnits[];
}

/** The lists that one node needs. Guests move, so every node gets their entries. */
export function allowancesOfNode({ siteScripts, units }: WantedAllowances, name: string): NodeAllowances {
  const entries = siteScripts.map(({ nodes, ...script }) => ({ ...script, node: nodes.includes(name) }));
  return { siteScripts: entries.filter(({ node, guests }) => node || guests.length > 0), units };
}

/** One entry of `mounts`. Root writes that list by hand, so that no path comes from the bot or its config. */
export type AllowedMount = {
  readonly name: string;
  /** The folder on the node, and its place in the container. */
  readonly source: string;
  readonly path: string;
  readonly readOnly: boolean;
  /** Root vouches that every node has the same data there, so Proxmox lets the container move. */
  readonly shared: boolean;
  /** The checksum of the container's setting. With it the node refuses an entry that has changed since the plan. */
  readonly sha256: string;
};

/** What `hello` tells of the lists. An entry with a fault allows nothing, and is only named in `faults`. */
export interface ReportedAllowances extends NodeAllowances {
  readonly mounts?: readonly AllowedMount[] | undefined;
  /** Each says where the fault is and what it is: `siteScripts[2] (purge) has no valid sha256`. */
  readonly faults: readonly string[];
}

/** A fault begins with the key of its list. */
export const isFaultOfMounts = (fault: string): boolean => fault.startsWith('mounts');

/**
 * Whether a pattern means the same to the bot and to Perl on the node. That leaves classes, groups, alternatives,
 * repeats, `\d`, `\w` and escaped punctuation, in at most 200 characters of ASCII.
 */
export function isPortablePattern(pattern: string): boolean {
  if (!/^[\x20-\x7e]{1,200}$/.test(pattern)) return false;
  const withoutEscapes = pattern.replace(/\\[^A-Za-z0-9]|\\[dw]/g, 'x');
  // Perl reads on where a class seems empty, and knows classes such as [:alpha:] inside one.
  if (/\\|\[\^?\]|\[[^\]]*\[/.test(withoutEscapes)) return false;
  const withoutClasses = withoutEscapes.replace(/\[[^\]]+\]/g, 'x');
  if (/\(\?(?!:)|\{(?!\d+(?:,\d*)?\})/.test(withoutClasses)) return false;
  try {
    new RegExp(pattern);
    return true;
  } catch {
    return false;
  }
}

/** Says in the node's words what a value must be, or returns undefined if the node takes it. */
export function whyValueIsRefused(argument: AllowedArgument, value: string): string | undefined {
  if (value === '') return argument.optional ? undefined : 'is missing';
  if (!PLAIN_ARGUMENT.test(value)) return 'begins with a dash, holds a control character or is too long';
  if ('choices' in argument) return argument.choices.includes(value) ? undefined : 'is none of its choices';
  if ('min' in argument) {
    const isInRange = /^(?:0|[1-9]\d{0,14})$/.test(value) && +value >= argument.min && +value <= argument.max;
    return isInRange ? undefined : `is not a whole number from ${argument.min} to ${argument.max}`;
  }
  if ([...value].length > argument.maxLength) return `has more than ${argument.maxLength} characters`;
  return new RegExp(`^(?:${argument.pattern})$`).test(value) ? undefined : 'does not match its pattern';
}

export function isAmongGuests(guests: readonly string[], vmid: number): boolean {
  return guests.some((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return vmid >= first && vmid <= last;
  });
}

/** systemd takes `nginx` and `nginx.service` for the same unit, and so does the node. */
export const shortUnitName = (unit: string): string => unit.replace(/\.service$/, '');

/** The units that may be restarted in a guest, or whose log may be read, by their short names. */
export function unitsAllowedIn(
  { units }: Pick<NodeAllowances, 'units'>,
  vmid: number,
  use: UnitUse,
): readonly string[] {
  const entries = units.filter(({ guests }) => isAmongGuests(guests, vmid));
  return [...new Set(entries.flatMap((entry) => entry[use].map(shortUnitName)))];
}

/** What the step of a script keeps as its result, also if the script failed. */
export type SiteScriptResult = {
  readonly sha256: string;
  /** `late`: it was ended at its time limit. `flood`: it was ended for printing too much. */
  readonly end: 'exit' | 'late' | 'flood' | 'stopped';
  readonly exit: number | null;
  readonly seconds: number;
  /** All that the node has kept of its output, with secrets masked. */
  readonly output: readonly string[];
  /** The last 20 lines of standard output and standard error together, with secrets masked. */
  readonly lastLines: readonly string[];
  /** It printed more than these lines. */
  readonly cut: boolean;
};

export interface UnitLogArgs {
  readonly vmid: number;
  readonly unit: string;
  /** From 1 to {@link MAX_UNIT_LOG_LINES}. */
  readonly lines: number;
}

export interface UnitLog {
  /** The oldest comes first. Secrets are masked, and hidden characters are made visible. */
  readonly lines: readonly string[];
  /** The lines that were asked for are more than 16 KiB, so the oldest of them are missing. */
  readonly cut: boolean;
}
