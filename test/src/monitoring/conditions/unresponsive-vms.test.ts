import { expect, test } from 'vitest';
import { judgeByAgent } from '../../../../src/monitoring/conditions/unresponsive-vms.ts';
import { guestAgentsIn } from '../../../../src/monitoring/detectors/index.ts';
import { ANSWERS, FORBIDS, FROZEN, openSite, SKIPPED, silentSite } from './guest-agents/site-with-agents.ts';

test('a guest agent that stays silent for 6 minutes raises VM NOT RESPONDING once, and no alert about disk space', async () => {
  const site = await silentSite();
  // The silence is first noticed a minute from now.
  expect(await site.passes(6)).toEqual([]);
  expect(await site.passes(1)).toEqual(['VM NOT RESPONDING: 200 erp on pve1']);
  expect(await site.passes(400)).toEqual([]);
});

test.each([
  ['a reboot from inside', {}, 0],
  ['a backup', { row: { lock: 'backup' } }, 9],
  ['a migration', { row: { lock: 'migrate' } }, 9],
  ['a pause', { row: { status: 'paused' } }, 20],
  ['an absent node', { online: 0 }, 20],
  ['a node that cannot be asked', { agent: { status: 595, error: 'No route to host' } }, 20],
])('%s does not raise VM NOT RESPONDING', async (_, change, minutes) => {
  const site = await silentSite();
  expect(await site.passes(5)).toEqual([]);
  expect(await Object.assign(site, change).passes(minutes)).toEqual([]);
  expect(await Object.assign(site, { row: {}, online: 1, agent: ANSWERS }).passes(10)).toEqual([]);
});

test('a guest agent that has never answered raises nothing, also under a reused vmid', async () => {
  const site = await silentSite();
  const upid = `UPID:pve1:00000001:00000001:${site.at.toString(16).toUpperCase()}:qmdestroy:200:root@pam:`;
  site.tasks = [{ upid, node: 'pve1', type: 'qmdestroy', starttime: site.at, endtime: site.at, status: 'OK' }];
  expect(await site.passes(30)).toEqual([]);
});

test('a VM that hangs at its next boot is told', async () => {
  const site = await silentSite();
  await Object.assign(site, { row: { status: 'stopped' } }).passes(90);
  expect(await Object.assign(site, { row: {} }).passes(8)).toHaveLength(1);
});

test.each([
  ['responds again', 'API', { agent: ANSWERS }],
  ['is stopped now', 'API', { row: { status: 'stopped' } }],
  ['was removed', 'API', { count: 0 }],
  ['no longer checked', 'API', { agent: { status: 500, error: 'No QEMU guest agent configured' } }],
  ['no longer checked', 'SSH', { option: 'enabled=0' }],
])('the alert ends with “%s” by %s', async (words, route, change) => {
  const site = await silentSite(1, route);
  await site.passes(15);
  expect(await Object.assign(site, change).passes(20)).toEqual([expect.stringContaining(words)]);
});

const stateOf = ({ memory }: ReturnType<typeof openSite>) =>
  judgeByAgent({ question: 'guest-runs', state: 'good', guest: { vmid: 200 } }, guestAgentsIn(memory)).state;

test.each(['API', 'SSH'])('by %s, only file systems that stay frozen raise VM FROZEN', async (route) => {
  const site = openSite(1, route);
  expect(await Object.assign(site, { agent: FORBIDS }).passes(30)).toEqual([]);
  expect(await Object.assign(site, { agent: FROZEN }).passes(6)).toEqual([]);
  expect(await Object.assign(site, { agent: ANSWERS }).passes(5)).toEqual([]);
  expect(await Object.assign(site, { agent: FROZEN }).passes(15)).toEqual(['VM FROZEN: 200 erp on pve1']);
  expect(stateOf(site)).toBe('bad');
  expect(await Object.assign(site, { agent: ANSWERS }).passes(2)).toEqual([
    expect.stringContaining('no longer frozen'),
  ]);
  expect(stateOf(site)).toBe('good');
});

test.each([0, 10])(
  'a VM for which no safe moment comes after %i minutes is not green, and raises nothing',
  async (minutes) => {
    const site = openSite();
    await site.passes(minutes);
    expect(await Object.assign(site, { agent: SKIPPED }).passes(20)).toEqual([]);
    expect(stateOf(site)).toBe('unknown');
    await Object.assign(site, { agent: ANSWERS }).passes(2);
    expect(stateOf(site)).toBe('good');
  },
);
