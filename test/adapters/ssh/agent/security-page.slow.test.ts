import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { NODE_VERBS, VERB_NAMES } from '../../../../src/core/verbs/index.ts';
import { eachTestHasContainer, key, MARKER, node } from './container.ts';
import { normalArgs } from './hostile.ts';
import { OPEN_CONFIG } from './world.ts';

/** Holds the table of verbs that SECURITY.md refers to against what the real program refuses. */

const page = readFileSync(new URL('../../../../docs/reference/rights.md', import.meta.url), 'utf8');
const table = /<!-- actions -->.*<!-- \/actions -->/s.exec(page)![0];
const namesIn = (cell = '') => [...cell.matchAll(/`([\w.]+)`/g)].map(([, name]) => name!);
const claims = table.split('\n').flatMap((row) => {
  const [, verbs, , lists] = row.split('|');
  return namesIn(verbs).map((verb) => ({ verb, lists: namesIn(lists) }));
});

const OTHER_ARGS: Record<string, object> = {
  'ct.keys.set': { user: 'root', lines: [`${key()} ${MARKER}`], foreign: undefined },
  'ct.user.ensure': { lock: undefined, newHome: undefined },
  'unit.log': { lines: 20 },
  'ct.ports': { wanted: undefined },
  'backup.schedule': { was: '02:30' },
  'system.facts': { ask: { vmaddresses: { vmid: 103 } } },
  'guest.lost': { type: 'lxc', from: 'ovh2', aside: true },
  'guest.adopt': { type: 'lxc', from: 'ovh2', keepOn: undefined },
  'guest.free': { type: 'lxc' },
  'guest.return': { type: 'lxc' },
  'guest.rehome': { type: 'lxc' },
  'guest.unlock': { type: 'lxc' },
};

eachTestHasContainer();

const LISTS = [
  {
    list: 'vmids',
    refusal: /to vmids in/,
    close() {
      node.allow({ ...OPEN_CONFIG, vmids: [104] });
      node.write('jobs', JSON.stringify({ nightly: { vmid: '103', comment: MARKER } }));
      mkdirSync(`${node.folder}/ha`);
      node.write('ha/resources.cfg', 'ct: 103\n\tgroup home\n');
    },
  },
  {
    list: 'privileged',
    refusal: /setup node --privileged 103/,
    close() {
      node.allow({ ...OPEN_CONFIG, privileged: [] });
      node.guest(103, 'hostname: web\n');
    },
  },
  {
    list: 'vms',
    refusal: /setup node --vms 103/,
    close() {
      rmSync(`${node.folder}/guests/103.conf`);
      mkdirSync(`${node.folder}/nodes/ovh1/qemu-server`, { recursive: true });
      node.write('nodes/ovh1/qemu-server/103.conf', 'agent: 1\n');
    },
  },
] as const;

test('the page names every verb once', () => {
  expect(claims.map(({ verb }) => verb).sort()).toEqual(VERB_NAMES.toSorted());
});

test.for(LISTS)(
  '$list limits exactly the verbs that the page and their definitions say',
  async ({ list, refusal, close }) => {
    close();
    const requests = VERB_NAMES.map((verb) => ({
      v: 1,
      id: 'r',
      verb,
      mode: 'dry-run',
      args: { ...normalArgs(verb), ...OTHER_ARGS[verb] },
    }));
    const answers = (await node.many(requests.map((request) => JSON.stringify(request)))).map(({ answer }) => answer);
    expect(answers.filter(({ error }) => error?.kind === 'bad-input')).toEqual([]);
    const claimed = claims
      .filter(({ lists }) => lists.includes(list))
      .map(({ verb }) => verb)
      .sort();
    expect(VERB_NAMES.filter((_, index) => refusal.test(JSON.stringify(answers[index]))).sort()).toEqual(claimed);
    expect(VERB_NAMES.filter((verb) => NODE_VERBS[verb].rights.includes(list)).sort()).toEqual(claimed);
  },
);
