/** The scripts that a site declares in its config, each of which is a command, and the units that chat may restart. */

/** One script under `scripts:`, with the text that its file held when the bot started. */
export interface SiteScript {
  /** People type `script NAME`, and the nodes list it under this name. */
  readonly name: string;
  readonly summary: string;
  /** It begins with `#!`, and has Linux line ends and no byte order mark. */
  readonly text: string;
  /** The hash of `text` in UTF-8, which may differ from that of the file. */
  readonly sha256: string;
  /** The script gets one argument for each, always, and in this order. */
  readonly options: readonly SiteScriptOption[];
  /** The clusters on which it may run. It is never empty. */
  readonly clusters: readonly string[];
  /** A script has either `guests` or `nodes`. These are containers and VMs. */
  readonly guests?: readonly number[] | 'all';
  readonly nodes?: readonly string[] | 'all';
  readonly risk: 'routine' | 'disruptive' | 'destructive';
  /** The time limit in seconds, from 2 to 3,300. */
  readonly timeout: number;
  /** The kinds of alerts on whose cards it is a button, such as `disk-full` or `backup-*`. */
  readonly alerts: readonly string[];
  /** Whether its output stands on the card that the channel sees, or is only for those who may read files. */
  readonly output: 'card' | 'private';
}

export type SiteScriptOption = {
  readonly name: string;
  readonly summary: string;
  /** Without it, the option is required. */
  readonly default?: string;
} & ScriptValueRule;

/** Which values an option takes. Whatever the rule, no value has a control character or begins with a dash. */
export type ScriptValueRule =
  | { readonly type: 'choice'; readonly choices: readonly string[] }
  /** A whole number, never below 0. */
  | { readonly type: 'number'; readonly min: number; readonly max: number }
  /** The pattern must match the whole value, and means the same in JavaScript and in Perl. */
  | { readonly type: 'text'; readonly pattern: string; readonly maxLength: number };

/** One entry of `house.units`. The list on the node decides; this one is for `setup node`, buttons and suggestions. */
export interface UnitRule {
  readonly guests: readonly number[];
  /** The units that `service restart` may restart. */
  readonly restart: readonly string[];
  /** The units whose log `service log` may show. */
  readonly log: readonly string[];
}

export function whyNotScriptValue(rule: ScriptValueRule, value: string): string | undefined {
  if (/[\p{C}\u2028\u2029]/u.test(value)) return 'has a line break or an invisible character';
  if (value.startsWith('-')) return 'begins with a dash, which a program would take for a flag';
  // Cards put the bot's slash command in its place, so approvers would read another value than the script gets.
  if (value.includes('{root}')) return 'has {root} in it, which no card can show';
  if (rule.type === 'choice')
    return rule.choices.includes(value) ? undefined : `is not one of ${rule.choices.join(', ')}`;
  if (rule.type === 'number') {
    const fits = /^(0|[1-9]\d{0,8})$/.test(value) && Number(value) >= rule.min && Number(value) <= rule.max;
    return fits ? undefined : `is not a whole number from ${rule.min} to ${rule.max}`;
  }
  if (value.length > rule.maxLength) return `is longer than ${rule.maxLength} characters`;
  if (/[^\x20-\x7e]/.test(value)) return 'has a character that is not ASCII';
  return new RegExp(`^(?:${rule.pattern})$`).test(value) ? undefined : `does not fit the pattern ${rule.pattern}`;
}

export const isScriptTarget = <T>(targets: readonly T[] | 'all' | undefined, target: T): boolean =>
  targets === 'all' || targets?.includes(target) === true;

/** The bot gives these options to a script's command itself. */
export const SCRIPT_COMMAND_OPTIONS: readonly string[] = ['vmid', 'node', 'cluster', 'reason'];

export const scriptCommandName = (name: string): string => `script ${name}`;

/** What policies know of a script: it is an action of its own, in the group of its risk. */
export const scriptAsCommand = (name: string, risk: SiteScript['risk']) =>
  ({ name: scriptCommandName(name), action: `script.${name}`, risk }) as const;

/** These two commands are there only where the site has scripts. What a script printed counts as the text of a file. */
export const SCRIPT_LIST_COMMAND = { name: 'script list', action: 'script.list', risk: 'read' } as const;
export const SCRIPT_OUTPUT_COMMAND = { name: 'script output', action: 'file.contents', risk: 'read' } as const;
