import { type Alias, shownName } from '../src/core/command.ts';
import { commands } from './index.ts';

/**
 * What an admin types out of habit, as our command or as a hint. Commands declare their own aliases; here are only tools
 * and verbs that no command of ours stands for. Only what means exactly the same is translated.
 */
export type Aliases = { readonly text: string } | { readonly hint: string };

export function aliases(words: readonly string[]): Aliases | undefined {
  const typed = withoutPath(words);
  const [first = '', second = '', ...rest] = typed;
  if (first === '') return undefined;
  const known = translated(typed);
  if (known) return known;
  const tool = TOOL_OF[first];
  if (tool === undefined) return (isNoun(first) ? undefined : verbHint(typed)) ?? hintOf(typed);
  // `ct 103 start`, and `ct config 103` or `ct enter 103`, which are no commands of ours.
  if (/^\d+$/.test(second)) return ofNumber(tool, second, rest);
  const same = [tool.name, second.toLowerCase(), ...rest];
  return isCommand(`${tool.noun} ${second}`) ? undefined : (translated(same) ?? verbHint(same) ?? hintOfVerb(same));
}

/** Without `sudo` and a path: `sudo /usr/sbin/pct list` is `pct list`, and `--memory=2048` is two words. Arguments keep their case, tools do not. */
function withoutPath(words: readonly string[]): readonly string[] {
  const [tool, ...rest] = words[0]?.toLowerCase() === 'sudo' ? words.slice(1) : words;
  if (tool === undefined) return [];
  const cut = rest.flatMap((word) => /^(--?[a-z-]+)=(.+)$/i.exec(word)?.slice(1) ?? [word]);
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
const isNoun = (word: string): boolean => commands.some(({ name }) => name.split(' ')[0] === word);

function ofNumber({ name, noun }: Tool, vmid: string, verbs: readonly string[]): Aliases | undefined {
  if (verbs.length > 1) return undefined;
  const verb = verbs[0]?.toLowerCase() ?? 'show';
  return takesGuest(`${noun} ${verb}`) ? { text: `${noun} ${verb} vmid:${vmid}` } : translated([name, verb, vmid]);
}

/** Every alias of every command, cut into words. */
const table = commands.flatMap((command) =>
  (command.aliases ?? []).map((alias) => ({ command, pattern: patternOf(alias), sets: setsOf(alias) })),
);

function patternOf(alias: Alias): readonly string[] {
  return (typeof alias === 'string' ? alias : alias.typed).split(' ');
}

function setsOf(alias: Alias): readonly string[] {
  return typeof alias === 'string' ? [] : Object.entries(alias.sets).map(([name, value]) => `${name}:${value}`);
}

function translated(typed: readonly string[]): Aliases | undefined {
  for (const { command, pattern: whole, sets } of table) {
    const isOpen = whole.at(-1) === '…';
    const pattern = isOpen ? whole.slice(0, -1) : whole;
    if (isOpen ? typed.length < pattern.length : typed.length !== pattern.length) continue;
    const options = pattern.map((word, at) => optionsIn(word, typed[at]!));
    if (options.every((each) => each !== undefined))
      return { text: [shownName(command), ...options.flat(), ...sets].join(' ') };
  }
  return undefined;
}

/** The options that a typed word fills; undefined: it is not what stands there. */
function optionsIn(pattern: string, word: string): readonly string[] | undefined {
  const text = /^"\{(.+)\}"$/.exec(pattern);
  if (text) return word.includes('"') ? undefined : [`${text[1]!}:"${word}"`];
  if (!pattern.includes('{')) return pattern === word.toLowerCase() ? [] : undefined;
  // Nothing in a value that our own parser could read as more than one word.
  const values = new RegExp(
    `^${pattern.replace('*', '\\d+').replaceAll(/\{[^}]+\}/g, '([A-Za-z0-9][A-Za-z0-9._-]*)')}$`,
  ).exec(word);
  const names = [...pattern.matchAll(/\{([^}]+)\}/g)].map((match) => match[1]);
  return values ? names.map((name, at) => `${name!}:${values[at + 1]!}`) : undefined;
}

/**
 * An alias with more or less behind it than it takes: the command, with gaps for what was not given. Their own number or
 * none: whoever copies it must not hit a guest they never meant. Nothing where several commands are as near.
 */
function verbHint(typed: readonly string[]): Aliases | undefined {
  const fitting = table.map((entry) => ({ ...entry, known: knownWords(entry.pattern, typed) }));
  const most = Math.max(...fitting.map(({ known }) => known));
  const nearest = fitting.filter(({ known }) => known === most);
  const [near] = nearest;
  if (!near || most === 0 || nearest.some(({ command }) => command !== near.command)) return undefined;
  const given = (word: string, at: number) => (typed[at] === undefined ? undefined : optionsIn(word, typed[at]));
  const gaps = near.pattern.flatMap((word, at) => given(word, at) ?? gapsIn(word));
  return { hint: `{root}${[shownName(near.command), ...gaps].join(' ')}, with nothing else` };
}

/** How many of the typed words fit; 0 where one is another than the pattern wants, or too few say what is meant. */
function knownWords(pattern: readonly string[], typed: readonly string[]): number {
  const open = pattern.findIndex((word) => word.includes('{'));
  const head = open < 0 ? pattern.length : open;
  if (typed.length < head || (open < 0 && head < 2)) return 0;
  const fits = pattern.slice(0, typed.length).map((word, at) => optionsIn(word, typed[at]!) !== undefined);
  const isWrong = fits.some((isFit, at) => !isFit && !/^"?\{[^}]+\}"?$/.test(pattern[at]!));
  return isWrong ? 0 : fits.filter((isFit) => isFit).length;
}

const gapsIn = (pattern: string): readonly string[] =>
  [...pattern.matchAll(/\{([^}]+)\}/g)].map((match) => `${match[1]!}:…`);

function hintOf(typed: readonly string[]): Aliases | undefined {
  const hint = HINTS[typed[0]!] ?? verbAlone(typed);
  return hintOfVerb(typed) ?? (hint === undefined ? undefined : { hint });
}

const SAME_VERB: Readonly<Record<string, string | undefined>> = Object.assign(Object.create(null), {
  restart: 'reboot',
  poweroff: 'shutdown',
  move: 'migrate',
  evacuate: 'drain',
});

const NOUNS = { ct: 'a container', vm: 'a VM', node: 'a node' };

/** `reboot 102`, `migrate 102 ovh2`, `drain ovh2`: the noun is missing. Not run at once, since it may be about either. */
function verbAlone([verb = '', ...words]: readonly string[]): string | undefined {
  const isNumber = /^\d+$/.test(words[0] ?? '');
  if (words.length > 1 && !isNumber) return undefined;
  const fitting = Object.entries(NOUNS).flatMap(([noun, label]) => {
    const command = commands.find(({ name }) => name === `${noun} ${SAME_VERB[verb] ?? verb}`);
    return command && !(noun === 'node' && isNumber) ? [{ command, label }] : [];
  });
  if (fitting.length === 0) return undefined;
  return fitting
    .map(({ command, label }) => {
      const [first, ...others] = command.positional ?? [];
      const given = (word = '') => (/^[a-z0-9][a-z0-9.-]*$/i.test(word) ? word : '…');
      const more = others.slice(0, words.length - 1).map((name, at) => ` ${name}:${given(words[at + 1])}`);
      return `{root}${shownName(command)}${first ? ` ${first}:${given(words[0])}` : ''}${more.join('')} for ${label}`;
    })
    .join(', ');
}

const takesGuest = (name: string): boolean =>
  commands.some((command) => command.name === name && command.positional?.[0] === 'vmid');

function hintOfVerb([tool = '', verb = '']: readonly string[]): Aliases | undefined {
  const hint = HINTS[`${tool} ${verb}`] ?? (tool === 'pct' || tool === 'qm' ? GUEST_HINTS[verb] : undefined);
  return hint === undefined ? undefined : { hint };
}

const NO_SHELL = 'guests have no shell here: use your own ssh, {root}ssh grant gives access';

const NO_MOVE = 'disks stay on their storage here; {root}ct migrate and {root}vm migrate move whole guests';

const GUEST_HINTS: Readonly<Record<string, string | undefined>> = Object.assign(Object.create(null), {
  clone: 'guests cannot be cloned here; {root}ct create makes a container',
  set: 'name and sizes can be changed here: {root}ct rename, {root}ct resize, {root}vm resize',
  enter: NO_SHELL,
  exec: NO_SHELL,
  push: NO_SHELL,
  pull: '{root}file show vmid:… path:/etc/hosts shows a file, {root}file restore restores an older version',
  console: NO_SHELL,
  terminal: NO_SHELL,
  reset: '{root}vm reboot restarts it cleanly, {root}vm stop forces it off: unsaved data is lost',
  move: '{root}ct migrate, {root}vm migrate move a guest to another node',
  'move-volume': NO_MOVE,
  move_volume: NO_MOVE,
  'move-disk': NO_MOVE,
  move_disk: NO_MOVE,
  suspend: 'guests cannot be suspended here; use shutdown and start',
  resume: 'guests cannot be resumed here',
});

/** By tool, or tool and verb. */
const HINTS: Readonly<Record<string, string | undefined>> = Object.assign(Object.create(null), {
  pct: '{root}help ct lists what can be done with containers',
  qm: '{root}help vm lists what can be done with VMs',
  'pct create': '{root}ct create hostname:robotoff node:ovh1; number, address and the rest follow the defaults',
  'pct unlock': '{root}ct unlock removes only the lock of an interrupted create; others: root, on the node',
  'qm create': 'VMs cannot be created here; {root}ct create makes containers',
  'qm destroy': 'VMs cannot be destroyed here',
  pvecm: '{root}quorum shows votes and nodes; change them on a node',
  'pvecm expected': 'this can split a cluster in two, so it cannot be done here; {root}quorum shows the votes',
  pvesr: '{root}help replication lists what can be done with replication',
  pvesh: 'the API is not open here; {root}help lists the commands',
  pvesm: '{root}storage space shows what fills a storage, {root}node show ovh1 the free space of all of a node',
  df: '{root}storage space shows what fills a storage',
  mv: '{root}ct recover and {root}vm recover start the guest of a failed node elsewhere, once it is known to be off',
  pveam: '{root}ct create hostname:robotoff template:debian-13 downloads the template where it is missing',
  pvenode: '{root}node show ovh1 shows one node, {root}node list all of them',
  pveum: 'rights in Proxmox are changed on a node; {root}whoami shows your roles here',
  'ha-manager crm-command':
    '{root}node drain moves all guests off a node, {root}node return brings them back; {root}help ha lists the rest',
  'ha-manager': '{root}help ha lists what can be done with HA',
  'corosync-quorumtool': '{root}quorum shows the votes',
  zfs: '{root}snapshot list shows snapshots, {root}replication list copies, {root}node show ovh1 free space',
  zpool: '{root}node show ovh1 shows the free space of its pools',
  ssh: 'there is no shell here, use your own ssh; {root}help ssh shows how people get access to containers',
  mkuser: '{root}ssh grant person:… vmid:… gives access with the keys on GitHub',
  approve: 'press Approve on the request; {root}approval list shows what waits',
});
