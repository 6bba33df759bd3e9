import { type Lines, type Site, SPARE } from './sites.ts';

/** Turns the examples of a release into lines that name real things of a site. */

/** What people type besides the examples: short forms, and lines whose meaning was once changed. */
const MORE = [
  'shutdown 103',
  'shutdown 200',
  'reboot 200',
  'node update ovh2 down:yes',
  'ct create hostname:visitor person:@alice expires:2d',
  // The examples of these two are refused on every site.
  'ha add 117',
  'proxy add wiki.example.org 117 80',
];

/** These are typed again after a node has failed. */
const IN_OUTAGE = /^(\w+ recover|replication keep|ct (start|shutdown|migrate)|vm shutdown|ct create hostname:robotoff)/;

/** An example names the same guest whatever it needs of it. */
const FITTING: readonly (readonly [command: RegExp, word: string | RegExp, instead: string | number])[] = [
  [/^ct (start|destroy|protect|restore .*(overwrite|replace))/, '103', SPARE.ct],
  [/^vm (start|destroy|restore .*(overwrite|replace))/, '200', SPARE.vm],
  [/^ct start/, 'tag:web', 'tag:spare-ct'],
  [/^vm start/, 'tag:web', 'tag:spare-vm'],
  [/^ct /, 'tag:web', 'tag:cts'],
  [/^vm /, 'tag:web', 'tag:vms'],
  [/^vm migrate/, 'ovh2', 'ovh1'],
  [/^ct unprotect/, '103', SPARE.protectedCt],
  [/^vm unprotect/, '200', SPARE.protectedVm],
  [/^disk (attach|remove)/, '103', SPARE.protectedCt],
  [/^node return/, 'ovh2', 'ovh3'],
  [/^rules enforce/, 'swap', 'backup'],
  [/^backup retention/, 'last=3', 'last=2'],
  [/^disk (attach|remove)/, /200 volume:\w+/, `${SPARE.protectedVm} volume:unused0`],
  [/^disk move/, 'scsi1', 'scsi0'],
  [/^snapshot create/, 'before-upgrade', 'before-update'],
  [/^ssh (keep|sync)/, /@alice( vmid:103)?/, '@vera'],
  [/^ssh import/, /103.*/, '102'],
  [/^ct unlock/, '112', SPARE.ct],
  [/^vm unlock/, '200', SPARE.vm],
  [/^(ha add|replication add 103|rules fix)/, '103', SPARE.ct],
  [/^set .*pool/, '110', SPARE.ct],
  [/^rules/, /\b1(04|10)\b/, SPARE.ct],
  [/^backup remove/, 'weekly', 'monthly'],
  [/^backup (add|cover)/, /110(,115)?/, SPARE.protectedCt],
  [/^backup delete/, /vmid:.*/, `vmid:${SPARE.ct} volume:{backup}`],
  [/^ssh grant/, /@alice|@bob(?!.*github)/, '@vera'],
  [/^person (remove|readmit)/, '@alice', '@vera'],
  [/^person add/, '@alice github:alice', '@bob github:bob-hub'],
  [/^ssh grant/, 'pool:staging', 'pool:web'],
  [/^file restore/, /pbs:\S+/, 'yesterday'],
  [/ recover/, /seen:.*/, 'seen:"its lights are dark and I pulled the plug"'],
  [/^proxy remove/, 'wiki.', 'old.'],
  [/^/, '2sjvpvxb', '{request}'],
  [/^/, 'k3f9w', '{alert}'],
  [/^/, 's7f3k2', '{silence}'],
  [/^/, 'from:"2026-12-01 02:30"', 'from:latest'],
];

const fitted = (example: string): string =>
  FITTING.reduce(
    (line, [command, word, instead]) => (command.test(line) ? line.replace(word, `${instead}`) : line),
    example,
  );

export const atSite = (line: string, { words }: Site): string =>
  line.replace(/\b(local-zfs|10\.1\.0\.210|\w+)\b/g, (word) => words[word] ?? word);

export function linesOf(examples: readonly string[], site: Site): Lines {
  if (site.lines) return site.lines;
  const here = (lines: readonly string[]) => [...new Set(lines.map((line) => atSite(fitted(line), site)))];
  const inOutage = site.fails ? examples.filter((line) => IN_OUTAGE.test(line)) : [];
  return { healthy: here([...examples, ...MORE]), outage: here(inOutage) };
}
