import { expect, test } from 'vitest';
import { judgeSetAside, type SetAsideQuestion } from '../../../../handlers/guest/set-aside/judge.ts';
import type { Twin } from '../../../../src/core/twins/twin.ts';
import { route } from './sample-routes.ts';

const twin = (state: Twin['state'], stale: Twin['stale']): readonly Twin[] => [
  { cluster: 'spare', node: 'virt2', state, stale, isConnected: true, isAccepted: false },
];
const [OPEN, LACKING, NO_KEY] = [route(), route({ kind: 'lacks-storage' }), route({ kind: 'lacks-key' })];
const THIRD = route(undefined, { cluster: 'third' });
const NEVER_SAVED = route(undefined, { backup: undefined });
const goes = (way: string, leavesDataBehind: boolean, cluster = 'spare') => ({
  onward: { cluster, way },
  leavesDataBehind,
});

// biome-ignore format: this is a table
test.each<[string, Partial<SetAsideQuestion>, object]>([
  ['the bot’s own guest is refused, also as a stale twin', { hostsBot: true, twins: twin('runs', 'here') }, { refusal: 'hosts-bot' }],
  ['a stale twin needs no backup storage', { twins: twin('runs', 'here') }, goes('fetch', false)],
  ['also where the other is stopped', { twins: twin('stopped', 'here') }, goes('fetch', false)],
  ['one that runs leaves data behind', { twins: twin('runs', 'here'), isRunning: true }, goes('fetch', true)],
  ['the only one that runs is not stale', { twins: twin('stopped', 'here'), isRunning: true, backsUp: true, routes: [OPEN] }, goes('overwrite', false)],
  ['a stale twin is never backed up', { twins: twin('runs', 'here'), backsUp: true, routes: [OPEN] }, { refusal: 'stale' }],
  ['nor is a standby copy that never ran, beside a twin that runs', { twins: twin('runs', undefined), neverRan: true, backsUp: true, routes: [OPEN] }, { refusal: 'stale' }],
  ['beside one that is stopped, it may have the newer data', { twins: twin('stopped', undefined), neverRan: true, backsUp: true, routes: [OPEN] }, goes('overwrite', false)],
  ['a twin that may be the newer leaves data behind', { twins: twin('runs', undefined) }, goes('fetch', true)],
  ['the newer twin overwrites the other', { twins: twin('stopped', 'there'), backsUp: true, routes: [THIRD, OPEN] }, goes('overwrite', false)],
  ['but not if that cannot read the backup', { twins: twin('stopped', 'there'), backsUp: true, routes: [THIRD, NO_KEY] }, { route: NO_KEY, refusal: 'cannot-restore' }],
  ['a guest without a twin goes where it can be restored', { backsUp: true, routes: [LACKING, THIRD] }, goes('restore', false, 'third')],
  ['without a new backup it leaves data behind', { routes: [OPEN] }, goes('restore', true)],
  ['without any it is refused', { routes: [NEVER_SAVED] }, { refusal: 'no-backup' }],
  ['unless it gets one', { backsUp: true, routes: [NEVER_SAVED] }, goes('restore', false)],
  ['a refusal is about the cluster that has the storage', { routes: [LACKING, NO_KEY] }, { route: NO_KEY }],
  ['of several twins, the one with newer data takes over', { twins: [...twin('runs', undefined), { ...twin('stopped', 'here')[0]!, cluster: 'third' }] }, goes('fetch', false, 'third')],
  ['otherwise one that runs does', { twins: [...twin('stopped', undefined), { ...twin('runs', undefined)[0]!, cluster: 'third' }] }, goes('fetch', true, 'third')],
  ['a twin that has no route is not overwritten', { twins: twin('stopped', 'there'), backsUp: true, routes: [THIRD] }, goes('restore', false, 'third')],
  ['a site with one cluster has nowhere to go', { backsUp: true }, { refusal: 'nowhere-to-go' }],
])('%s', (_, question, expected) => {
  expect(judgeSetAside({ hostsBot: false, isRunning: false, backsUp: false, twins: [], routes: [], ...question })).toMatchObject(expected);
});

test.each([twin('ran-when-last-seen', 'here'), twin('stopped', 'there')])('no button fetches the twin %o', (one) => {
  expect(
    judgeSetAside({ hostsBot: false, isRunning: false, backsUp: false, twins: [one], routes: [] }),
  ).not.toHaveProperty('onward');
});
