import { commands } from '../../../handlers/index.ts';
import { sharedOptions } from '../../../handlers/options/index.ts';
import { vocabulary } from '../../../handlers/vocabulary/index.ts';
import { makeRegistry } from '../../../src/commands/registry.ts';
import { makeLexicon } from '../../../src/commands/resolver/lexicon.ts';
import type { Reading } from '../../../src/commands/resolver/readings.ts';
import { lineOf, resolveText } from '../../../src/commands/resolver/resolve.ts';
import type { NameableGuest, Names } from '../../../src/commands/resolver/words.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';

export const registry = makeRegistry(commands, ['demo'], sharedOptions);
export const lexicon = makeLexicon(registry, vocabulary);

const nodes = ['ovh1', 'ovh2', 'ovh3', 'ovh4'];
const guest = (vmid: number, name: string, node: string, ...tags: string[]): NameableGuest => ({
  tags,
  vmid,
  name,
  node,
  neighbours: nodes,
  type: vmid < 200 ? 'lxc' : 'qemu',
  sizes: { cores: 2, memory: 1024 },
});
const choices = (...labels: string[]) => labels.map((label) => ({ label, value: label.split(' ')[0]! }));

export const names: Names = {
  guests: [
    guest(101, 'proxy', 'ovh1'),
    guest(102, 'off-query', 'ovh1'),
    guest(103, 'nutrition', 'ovh2'),
    guest(104, 'mongodb', 'ovh2'),
    guest(106, 'wiki', 'ovh1'),
    guest(115, 'matomo', 'ovh3'),
    guest(120, 'staging', 'ovh4', 'lab'),
    guest(200, 'docker-staging', 'ovh1', 'windows', 'lab'),
  ],
  nodes,
  listed: {
    storage: choices('local', 'local-zfs', 'backups', 'pbs', 'tank'),
    snapshot: choices('before-upgrade'),
    unit: choices('nginx'),
    incident: choices('bbyaq Backup FAILED: 106 wiki', 'c4kkz Node UNREACHABLE: ovh2'),
    request: choices('2sjvpvxb Reboot 106 wiki'),
    run: choices('2sjvpvxb Reboot 106 wiki', '3f2bqsj7 Restore /etc/hosts in 103 nutrition'),
    replication: choices('103-0 → ovh3', '106-0 → ovh4'),
    silence: choices('s7k2m guest 106'),
  },
  findPerson: (text) => /^(?:@|<@U\w+\|)?(alice|oscar|nina)>?$/i.exec(text)?.[1]?.toLowerCase(),
  now: '20270113-1010',
};

export const resolutionOf = (line: string) => resolveText(line, lexicon, names);

const describe = (reading: Reading): string =>
  [lineOf(reading), ...reading.unused.map(({ typed }) => `[${typed}]`)].join(' ');

/** `= line` is answered or planned at once, and `line | line` is offered. Words that were left out stand in brackets. */
export const resolved = (line: string): string => resolvedAmong(names, line);

export function resolvedAmong(known: Names, line: string): string {
  const resolution = resolveText(line, lexicon, known);
  if ('limit' in resolution) return `cannot: ${cardTextAsString(resolution.limit).split('. ')[0]}`;
  if ('answer' in resolution) return `= ${describe(resolution.answer)}`;
  return resolution.offers.map(describe).join(' | ') || 'nothing';
}
