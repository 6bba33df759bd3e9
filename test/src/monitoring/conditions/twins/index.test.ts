import { expect, test } from 'vitest';
import {
  clusterHistoryOf,
  TWINS_ENDPOINT,
  type TwinsAnswer,
  twinsDetector,
} from '../../../../../src/monitoring/conditions/twins/index.ts';
import type { RunningPair } from '../../../../../src/monitoring/conditions/twins/news.ts';
import { MAC } from '../../../core/twins/sample-twins.ts';

const WIKI = { vmid: 101, type: 'lxc', node: 'virt1', name: 'wiki', status: 'running', uptime: 50 };
const CONFIG_PATH = '/nodes/virt1/lxc/101/config';

/** The history of the cluster `prod` has begun, and its CT 101 runs. */
function openDetector() {
  const memory = structuredClone(twinsDetector.initialMemory);
  const world = { cluster: 'prod', guests: { 101: WIKI }, isSilent: false, limits: { zone: 'UTC' } };
  let at = 1000;
  const see = (endpoint: string, data: unknown, status = 200) =>
    twinsDetector.readAnswer(
      memory,
      { cluster: 'prod', at: ++at, via: 'virt1', endpoint, status, data },
      world as never,
    );
  const compare = (answer: Partial<Extract<TwinsAnswer, { step: 'compare' }>>) =>
    see(TWINS_ENDPOINT, { step: 'compare', pairs: [], accepted: {}, unknown: [], removed: [], ...answer });
  see(TWINS_ENDPOINT, { step: 'begin', listedAt: at });
  see('/cluster/resources', [WIKI]);
  return { memory, world, see, compare, history: () => clusterHistoryOf(memory) };
}

const NO_TIMES = { restoredAt: undefined, aloneAt: undefined };
const pair = (vmid: number, more: Partial<RunningPair> = {}): RunningPair => ({
  ...{ guest: { vmid, name: `g${vmid}` }, otherCluster: 'spare', otherNode: 'virt2' },
  ...{ stale: undefined, times: { here: NO_TIMES, there: NO_TIMES }, wasFoundRunning: false, isUnseen: false, ...more },
});
const FOUND = { wasFoundRunning: true };

// biome-ignore format: this is a table
test.each<[string, object, RegExp | undefined]>([
  ['a copy of each has stopped', {}, undefined],
  ['the other cluster was removed', { removed: ['spare'] }, /no longer monitored/],
  ['a third cluster was removed, or is silent', { removed: ['lab'], unknown: ['lab'] }, undefined],
  ['one of the pairs was accepted', { accepted: { spare: [101] } }, /meant to run/],
  ['only other pairs were accepted', { accepted: { spare: [103], lab: [101] } }, undefined],
  ['a copy was started again', { pairs: [pair(101)] }, /started again/],
  ['only other pairs run', { pairs: [pair(103), pair(101, { otherCluster: 'lab' })] }, undefined],
])('the alert ends, with or without proof, when %s', (_, answer, doubt) => {
  const { compare } = openDetector();
  compare({ pairs: [pair(101, FOUND), pair(102, FOUND)] });
  const ends = compare(answer).filter(({ phase }) => phase === 'ends');
  expect(ends).toMatchObject([{ unseen: doubt && true }]);
  if (doubt) expect(JSON.stringify(ends)).toMatch(doubt);
});

// biome-ignore format: this is a table
test.each<[string, object, string]>([
  ['all that were set aside one by one', {}, '102 g102, 103 g103, 104 g104'],
  ['none whose copies are meant to run', { accepted: { spare: [102] } }, '103 g103, 104 g104'],
  ['only the last if it has no proof', { accepted: { spare: [104] } }, '104 g104'],
])('the end of the alert names %s', (_, answer, names) => {
  const { compare } = openDetector();
  for (const vmids of [[102, 103, 104], [103, 104], [104]]) compare({ pairs: vmids.map((vmid) => pair(vmid)) });
  expect(compare(answer).map(({ text }) => text.split('\n')[0])).toEqual([`two running copies of ${names}`]);
});

test('the alert stays while nothing is known of the other cluster', () => {
  const { compare } = openDetector();
  compare({ pairs: [pair(101)] });
  expect(compare({ unknown: ['spare'] })).toEqual([]);
});

test('when no other cluster is left, the alert ends without proof and the history goes', () => {
  const { compare, see, history } = openDetector();
  compare({ pairs: [pair(101)] });
  expect(see(TWINS_ENDPOINT, { step: 'end' })).toMatchObject([{ phase: 'ends', unseen: true }]);
  expect(see('/cluster/resources', [WIKI])).toEqual([]);
  expect(history()).toBeUndefined();
});

test('each other cluster has its alerts, and the history tells it what is reported here', () => {
  const { compare, history } = openDetector();
  expect(compare({ pairs: [pair(101), pair(102, FOUND), pair(103, { otherCluster: 'lab' })] })).toHaveLength(3);
  expect(history()?.reported).toEqual({ spare: [101, 102], lab: [103] });
});

// biome-ignore format: this is a table
test.each<[string, string, unknown, number, object]>([
  ['a list of guests', '/cluster/resources', [{ ...WIKI, status: 'stopped' }], 200, { guests: { 101: { runs: [{ until: 1002 }] } } }],
  ['no list that has failed', '/cluster/resources', [{ ...WIKI, status: 'stopped' }], 500, { listedAt: 1002 }],
  ['no empty list', '/cluster/resources', [], 200, { listedAt: 1002 }],
  ['a config', CONFIG_PATH, { net0: `name=eth0,bridge=vmbr0,hwaddr=${MAC}` }, 200, { guests: { 101: { network: { macs: [MAC] } } } }],
  ['no config that is missing', CONFIG_PATH, null, 200, { edition: 0 }],
  ['a backup task', '/cluster/tasks', [{ upid: 'UPID:virt1:1:1:000003F2:vzdump:101:root@pam:', node: 'virt1', type: 'vzdump', id: '101', user: 'root@pam', starttime: 1010 }], 200, { backupWindows: [{ from: 1010, vmid: 101 }] }],
])('the history takes %s', (_, endpoint, data, status, expected) => {
  const { see, history } = openDetector();
  expect(twinsDetector.readsEndpoint(endpoint)).toBe(true);
  see(endpoint, data, status);
  expect(history()).toMatchObject(expected);
});

test.each([true, undefined])('a guest is out of sight only while its cluster is silent (%s)', (isSilent) => {
  const { memory, world, history } = openDetector();
  twinsDetector.passTime?.(memory, 2000, { ...world, isSilent } as never);
  expect(history()?.guests[101]?.isUnseen).toBe(isSilent);
});

test('the silence of a site’s only cluster records nothing', () => {
  const memory = structuredClone(twinsDetector.initialMemory);
  expect(twinsDetector.passTime?.(memory, 2000, { isSilent: true } as never)).toEqual([]);
});
