import type { CardText } from '../src/core/chat/card.ts';
import { type CommandAlias, shownCommandName } from '../src/core/commands/command.ts';
import { asCode, cardText } from '../src/core/text/card-text.ts';
import { quoteWord } from '../src/core/text/quote-word.ts';
import { translateCloneLine, translateSetLine } from './guest/settings/shell-line.ts';
import { commands } from './index.ts';

/**
 * This file turns what an admin types out of habit into a command of the bot, or into a hint. Commands declare their own
 * aliases; here are only tools and verbs that no command stands for. Only what means exactly the same is translated.
 */
export type AliasTranslation =
  | { readonly text: string; readonly ignored?: string; readonly defaults?: Readonly<Record<string, string>> }
  | { readonly hint: CardText };

export function translateShellHabit(words: readonly string[]): AliasTranslation | undefined {
  const typed = normalizeWords(words);
  const [first = '', second = '', ...rest] = typed;
  if (first === '') return undefined;
  if (first === 'file' && second.toLowerCase() === 'diff')
    return { text: ['file show', ...rest.map(quoteWord)].join(' '), defaults: { from: 'older 1' } };
  const exact = translateExactly(typed) ?? translateSetLine(typed) ?? translateCloneLine(typed);
  if (exact) return exact;
  const tool = TOOL_OF[first];
  if (tool === undefined) return fixedHint(typed) ?? translateSameVerb(typed);
  // People also type `ct 103 start`, and `ct config 103` or `ct enter 103`, which are no commands of the bot.
  if (/^\d+$/.test(second)) return translateVmidFirst(tool, second, rest);
  const asTool = [tool.name, second.toLowerCase(), ...rest];
  if (isCommand(`${tool.noun} ${second}`)) return undefined;
  return translateExactly(asTool) ?? translateSetLine(asTool) ?? translateCloneLine(asTool) ?? fixedVerbHint(asTool);
}

/** `sudo /usr/sbin/pct list` becomes `pct list`, and `--memory=2048` two words. Arguments keep their case, tools do not. */
function normalizeWords(words: readonly string[]): readonly string[] {
  const [tool, ...rest] = words[0]?.toLowerCase() === 'sudo' ? words.slice(1) : words;
  if (tool === undefined) return [];
  const cut = rest.flatMap((word) => /^(--?[a-z][\w-]*)=(.+)$/i.exec(word)?.slice(1) ?? [word]);
  return [tool.toLowerCase().replace(/^(\/usr)?\/s?bin\//, ''), ...cut];
}

interface Tool {
  readonly name: string;
  readonly noun: string;
}

const TOOL_OF: Readonly<Record<string, Tool | undefined>> = Object.assign(Object.create(null), {
  ct: { name: 'pct', noun: 'ct' },
  lxc: { name: 'pct', noun: 'ct' },
  vm: { name: 'qm', noun: 'vm' },
});

const isCommand = (name: string): boolean => commands.some((command) => command.name === name.toLowerCase());

function translateVmidFirst(
  { name, noun }: Tool,
  vmid: string,
  verbs: readonly string[],
): AliasTranslation | undefined {
  if (verbs.length > 1) return undefined;
  const verb = verbs[0]?.toLowerCase() ?? 'show';
  if (takesGuest(`${noun} ${verb}`)) return { text: `${noun} ${verb} vmid:${vmid}` };
  return translateExactly([name, verb, vmid]);
}

/** The table holds every alias of every command, cut into words. */
const aliasTable = commands.flatMap((command) =>
  (command.aliases ?? []).map((alias) => ({ command, pattern: patternOf(alias), sets: setsOf(alias) })),
);

function patternOf(alias: CommandAlias): readonly string[] {
  return (typeof alias === 'string' ? alias : alias.typed).split(' ');
}

function setsOf(alias: CommandAlias): readonly string[] {
  if (typeof alias === 'string') return [];
  return Object.entries(alias.sets).map(([name, value]) => `${name}:${value}`);
}

function translateExactly(typed: readonly string[]): AliasTranslation | undefined {
  for (const { command, pattern: whole, sets } of aliasTable) {
    const takesMore = whole.at(-1) === '…';
    const pattern = takesMore ? whole.slice(0, -1) : whole;
    if (!takesMore && typed.length > pattern.length) continue;
    const options = pattern.map((word, index) => optionsIn(word, typed[index]));
    if (options.includes(undefined)) continue;
    const ignored = typed.filter((word, index) => index >= pattern.length && !word.startsWith('-')).join(' ');
    return { text: [shownCommandName(command), ...options.flat(), ...sets].join(' '), ...(ignored && { ignored }) };
  }
  return undefined;
}

/** Returns the options that a typed word fills, or undefined where it is missing or does not match the pattern. */
function optionsIn(pattern: string, word: string | undefined): readonly string[] | undefined {
  if (word === undefined) return undefined;
  const quotedName = /^"\{(.+)\}"$/.exec(pattern)?.[1];
  if (quotedName !== undefined) return word.includes('"') ? undefined : [`${quotedName}:"${word}"`];
  if (!pattern.includes('{')) return pattern === word.toLowerCase() ? [] : undefined;
  // A value may hold nothing that the bot's own parser could read as more than one word.
  const source = pattern.replace('*', '\\d+').replaceAll(/\{[^}]+\}/g, '([A-Za-z0-9][A-Za-z0-9._-]*)');
  const values = new RegExp(`^${source}$`).exec(word);
  if (!values) return undefined;
  // The expression has one group for each name.
  return optionNames(pattern).map((name, index) => `${name}:${values[index + 1]!}`);
}

/** `{vmid}-{number}` has the names `vmid` and `number`. */
function optionNames(pattern: string): readonly string[] {
  return [...pattern.matchAll(/\{[^}]+\}/g)].map(([placeholder]) => placeholder.slice(1, -1));
}

function fixedHint(typed: readonly string[]): AliasTranslation | undefined {
  const forVerb = fixedVerbHint(typed);
  if (forVerb) return forVerb;
  const [tool = ''] = typed;
  const hint = HINTS[tool];
  return hint === undefined ? undefined : { hint };
}

/** These verbs mean exactly what a short form does. */
const SAME_VERBS = new Map([
  ['restart', 'reboot'],
  ['status', 'show'],
  ['info', 'show'],
]);

function translateSameVerb([verb = '', ...words]: readonly string[]): AliasTranslation | undefined {
  const ownVerb = SAME_VERBS.get(verb);
  const arePlain = words.every((word) => /^[a-z0-9][a-z0-9.-]*$/i.test(word));
  return ownVerb !== undefined && arePlain ? { text: [ownVerb, ...words].join(' ') } : undefined;
}

const takesGuest = (name: string): boolean =>
  commands.some((command) => command.name === name && command.positional?.[0] === 'vmid');

function fixedVerbHint([tool = '', verb = '']: readonly string[]): AliasTranslation | undefined {
  let hint = HINTS[`${tool} ${verb}`];
  if (tool === 'pct' || tool === 'qm') hint ??= GUEST_HINTS[verb];
  return hint === undefined ? undefined : { hint };
}

const NO_SHELL = cardText`guests have no shell here: use your own ssh, ${asCode('{root}ssh grant')} gives access`;

const LINK_TO_CONSOLE = cardText`${asCode('{root}console')} links to the console of a guest in Proxmox`;

const MOVE_DISK = cardText`${asCode('{root}disk move')} moves a disk to another storage, ${asCode('{root}disk list')} shows the disks of a guest`;

const GUEST_HINTS: Readonly<Record<string, CardText | undefined>> = Object.assign(Object.create(null), {
  set: cardText`these change a guest here: ${asCode('{root}set')}, ${asCode('{root}ct rename')}, ${asCode('{root}vm rename')}, ${asCode('{root}ct resize')}, ${asCode('{root}vm resize')}`,
  enter: NO_SHELL,
  exec: cardText`${NO_SHELL}; ${asCode('{root}service restart')} restarts a service`,
  push: NO_SHELL,
  pull: cardText`${asCode('{root}file show vmid:… path:/etc/hosts')} shows a file, ${asCode('{root}file restore')} restores an older version`,
  console: LINK_TO_CONSOLE,
  terminal: LINK_TO_CONSOLE,
  reset: cardText`${asCode('{root}vm reboot')} restarts it cleanly, ${asCode('{root}vm stop')} forces it off: unsaved data is lost`,
  move: cardText`${asCode('{root}ct migrate')}, ${asCode('{root}vm migrate')} move a guest to another node`,
  'move-volume': MOVE_DISK,
  move_volume: MOVE_DISK,
  'move-disk': MOVE_DISK,
  move_disk: MOVE_DISK,
  suspend: 'guests cannot be suspended here; use shutdown and start',
  resume: cardText`${asCode('{root}vm start')} resumes a VM that is paused or halted`,
});

/** A key is a tool, or a tool and its verb. */
const HINTS: Readonly<Record<string, CardText | undefined>> = Object.assign(Object.create(null), {
  pct: cardText`${asCode('{root}help ct')} lists what can be done with containers`,
  qm: cardText`${asCode('{root}help vm')} lists what can be done with VMs`,
  'pct create': cardText`${asCode('{root}ct create hostname:…')}; number, address and the rest follow the defaults`,
  'qm create': cardText`${asCode('{root}vm create hostname:…')}; image, number, address and the rest follow the config`,
  pvecm: cardText`${asCode('{root}quorum')} shows votes and nodes; change them on a node`,
  'pvecm expected': cardText`this can split a cluster in two, so it cannot be done here; ${asCode('{root}quorum')} shows the votes`,
  pvesr: cardText`${asCode('{root}help replication')} lists what can be done with replication`,
  pvesh: cardText`the API is not open here; ${asCode('{root}help all')} lists the commands`,
  pvesm: cardText`${asCode('{root}storage space')} shows how full each storage is, and what fills it`,
  systemctl: cardText`${asCode('{root}service restart')} restarts a service in a guest, ${asCode('{root}service log')} shows the end of its log`,
  df: cardText`${asCode('{root}storage space')} shows how full each storage is`,
  mv: cardText`${asCode('{root}ct recover')} and ${asCode('{root}vm recover')} start the guest of a failed node elsewhere, once it is known to be off`,
  pveam: cardText`${asCode('{root}ct create hostname:… template:debian-13')} downloads the template where it is missing`,
  pvenode: cardText`${asCode('{root}node show node:…')} shows one node, ${asCode('{root}node list')} all of them`,
  pveum: cardText`rights in Proxmox are changed on a node; ${asCode('{root}whoami')} shows your roles here`,
  'ha-manager crm-command': cardText`${asCode('{root}node drain')} moves all guests off a node, ${asCode('{root}node return')} brings them back; ${asCode('{root}help ha')} lists the rest`,
  'ha-manager': cardText`${asCode('{root}help ha')} lists what can be done with HA`,
  'corosync-quorumtool': cardText`${asCode('{root}quorum')} shows the votes`,
  zfs: cardText`${asCode('{root}snapshot list')} shows snapshots, ${asCode('{root}replication list')} copies, ${asCode('{root}node show node:…')} free space`,
  zpool: cardText`${asCode('{root}node show node:…')} shows the free space of its pools`,
  failback: cardText`${asCode('{root}node return node:…')} moves guests back after an outage; ${asCode('{root}ha set vmid:… failback:yes')} lets HA do that by itself`,
  approve: cardText`press Approve on the request; ${asCode('{root}approval list')} shows what waits`,
});
