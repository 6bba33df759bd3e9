import { expect, test } from 'vitest';
import { findOldSnapshots } from '../../../../handlers/rules/breaches/old-snapshots.ts';
import type { Snapshot } from '../../../../src/core/cluster/cluster.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import { answerOf, defaults, planOf } from '../../../support/commands/call-command.ts';
import { type FakeWorld, fourNodes, snapshot } from '../../../support/commands/fake-cluster-reader.ts';

const DAYS = 24;
const only = Object.fromEntries(Object.keys(defaults.rules).map((rule) => [rule, false]));
const site: Defaults = { ...defaults, rules: { ...only, snapshots: true }, snapshots: [] };

function worldWith(snapshots: Record<number, Snapshot[]>): FakeWorld {
  return { ...fourNodes(), snapshots };
}

const check = (world: FakeWorld, more: Partial<Defaults> = {}) =>
  answerOf('rules check', {}, world, { defaults: { ...site, ...more } });

const scheduled = snapshot('bascule-monthly-20260801T0000', 100 * DAYS, {
  description: 'scheduled monthly\nbascule:r1',
});
const keeps = (vmid: number, keep: object) => ({ snapshots: [{ vmids: [vmid], tags: [], keep }] });

test.each<[string, boolean, Snapshot, Partial<Defaults>?]>([
  ['one of just 30 days', false, snapshot('a1', 30 * DAYS)],
  ['one that is an hour older', true, snapshot('a1', 30 * DAYS + 1)],
  ['one of 8 days where the limit is a week', true, snapshot('a1', 8 * DAYS), { maxSnapshotAge: 7 * 86_400 }],
  ['one that somebody asked the bot for', true, snapshot('a1', 40 * DAYS, { description: 'bascule:r1' })],
  ['one that was never finished', true, snapshot('a1', 40 * DAYS, { usable: false })],
  ['that of vzdump', false, snapshot('vzdump', 40 * DAYS)],
  ['one that only begins like it', true, snapshot('vzdump-test', 40 * DAYS)],
  ['that of a replication', false, snapshot('__replicate_103-0_1794747600__', 40 * DAYS)],
  ['one of proxmox-autosnap', false, snapshot('automonthly260801020001', 100 * DAYS)],
  ['one of cv4pve-autosnap', false, snapshot('autolong2608', 100 * DAYS, { description: 'cv4pve-autosnap' })],
  ['one that a schedule keeps', false, scheduled, keeps(103, { monthly: 365 * 86_400 })],
  ['one whose class the schedule no longer keeps', true, scheduled, keeps(103, { daily: 86_400 })],
  ['one whose guest has left the schedule', true, scheduled, keeps(110, { monthly: 365 * 86_400 })],
])('the house rule snapshots, with maxSnapshotAge, counts %s as forgotten: %s', async (_, isForgotten, one, more) => {
  const { table, tone } = await check(worldWith({ 103: [one] }), more);
  expect([table?.rows.length ?? 0, tone]).toEqual(isForgotten ? [1, 'warning'] : [0, 'good']);
});

const forgotten = () =>
  worldWith({
    103: [snapshot('first', 94 * DAYS + 5), snapshot('second', 40 * DAYS), snapshot('fresh', 1)],
    200: [snapshot('golden', 200 * DAYS)],
  });

test('each guest has a row, and the card has the line that deletes the oldest snapshot', async () => {
  const answer = await check(forgotten());
  expect(answer.table?.rows.map(([, says]) => says)).toEqual(['2 old snapshots, up to 94 d', '1 old snapshot, 200 d']);
  expect(answer.lines?.join('\n')).toMatch(/old after 30 d.*\n.*snapshot delete vmid:200 snapshot:golden/);
  expect(answer).toMatchObject({ offers: [] });
});

test('the snapshots of a guest with an exception are not offered for deletion', async () => {
  const world = forgotten();
  world.guests = world.guests.map((guest) =>
    guest.vmid === 200 ? { ...guest, tags: ['except-snapshots'], description: 'except-snapshots: our image' } : guest,
  );
  const answer = await check(world);
  expect(answer.table?.rows).toHaveLength(1);
  expect(answer.lines?.join()).toContain('snapshot delete vmid:103 snapshot:first');
  expect(answer.details?.join()).toContain('1 old snapshot, 200 d. Reason: our image');
});

test.each([
  ['has not named it', { protection: true }, true],
  ['has switched it off', { protection: true, snapshots: false }, false],
  ['has switched all others off', {}, false],
])('a site that %s gets it on request: %s', async (_, rules, isChecked) => {
  const answer = await check(forgotten(), { rules: { ...only, ...rules } });
  expect(JSON.stringify(answer).includes('old snapshot')).toBe(isChecked);
});

test('rules fix deletes no snapshot', async () => {
  await expect(planOf('rules fix', { vmid: '200' }, forgotten(), { defaults: site })).rejects.toMatchObject({
    failure: { why: expect.stringContaining('1 old snapshot, 200 d. Only people can decide that') },
  });
});

test('a snapshot without a time is neither old nor in order', async () => {
  const answer = await check(worldWith({ 103: [snapshot('a1', 0, { at: 0 })] }));
  expect(answer).toMatchObject({ tone: 'warning', table: undefined });
  expect(answer.lines).toContain('Snapshots of 103 could not be checked: their age is unknown.');
});

test('snapshots that cannot be read are not taken for none', async () => {
  const snapshots = async () => fail('unavailable', { what: 'Not read', why: 'timeout', next: 'try again' });
  const context = { reader: { snapshots, nodes: async () => [] }, defaults: site, clock: { now: () => 0 } };
  const { byGuest, gaps } = await findOldSnapshots([{ vmid: 103 }] as never, context as never);
  expect([byGuest.has(103), gaps]).toEqual([false, ['The snapshots of 103 could not be read.']]);
});
