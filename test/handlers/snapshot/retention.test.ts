import { describe, expect, test } from 'vitest';
import { planFingerprint } from '../../../src/core/plans/plan.ts';
import { type Around, defaults, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, job, NOW, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { everyone, HOUR, scheduledSnapshot, withScheduledGuests } from './schedule/scheduled-guests.ts';

describe('snapshot keep', () => {
  const keep = (world: FakeWorld, around: Around = {}, options: Record<string, string> = {}) =>
    planOf('snapshot keep', options, world, { defaults: everyone, ...around });

  test('one plan holds a bounded number of guests, the rest is in the next', async () => {
    const world = withScheduledGuests(20);
    const first = await keep(world);
    expect(first.locks).toHaveLength(8);
    expect(first.title).toBe('Scheduled snapshots: create 8, delete 0');
    expect(first.observations).toEqual([{ label: 'Later', value: '12 more guests' }]);
    const second = await keep(world, { reserved: first.reserves });
    expect(second.locks.filter((lock) => first.locks.includes(lock))).toEqual([]);
    const third = await keep(world, { reserved: [...first.reserves, ...second.reserves] });
    expect(third.locks).toHaveLength(4);
    const all = [first, second, third].flatMap(({ reserves }) => reserves);
    await expect(keep(world, { reserved: all })).rejects.toThrow('Nothing is due');
  });

  test('of hundreds of guests a plan reads only so many as fill it, and the next plan goes on behind them', async () => {
    const world = withScheduledGuests(200);
    const first = await keep(world);
    expect(first.observations).toEqual([{ label: 'Not checked yet', value: '192 more guests' }]);
    const second = await keep(world, { reserved: first.reserves });
    expect(new Set([...first.locks, ...second.locks]).size).toBe(16);
    expect((await keep(world, { previous: second })).steps).toEqual(second.steps);
  });

  test('a long downtime is cleaned up in bounded plans too, and every step has its own name', async () => {
    const world = withScheduledGuests(3);
    const now = NOW / 1000;
    for (const { vmid } of world.guests)
      world.snapshots[vmid] = Array.from({ length: 37 }, (_, n) => scheduledSnapshot('hourly', now - (100 - n) * HOUR));
    const plan = await keep(world);
    expect(plan.steps).toHaveLength(40);
    const names = plan.steps.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    expect(plan.steps.every(({ alone, undo }) => alone && undo === undefined)).toBe(true);
  });

  test('planned again a minute later it is the same plan', async () => {
    const world = withScheduledGuests(20);
    const before = await keep(world);
    world.guests.push({ vmid: 290, name: 'new', node: 'ovh1', status: 'running', tags: ['many'], networks: [] });
    const later = await keep(world, { previous: before, now: NOW + 65 * 60_000 });
    expect(planFingerprint(later)).toBe(planFingerprint(before));
  });

  test('a guest that is locked, down or cannot be snapshotted is left alone, and it says so', async () => {
    const world = withScheduledGuests(4);
    world.guests[0] = { ...world.guests[0]!, lock: 'backup' };
    world.guests[1] = { ...world.guests[1]!, node: 'ovh4' };
    world.nodes[3] = { ...world.nodes[3]!, online: false };
    world.unable = [302];
    const plan = await keep(world);
    expect(plan.locks).toEqual(['guest/off/303']);
    expect(plan.observations[0]?.value.split('\n')).toEqual([
      'CT 300 ct0: it is locked (backup)',
      'CT 301 ct1: its node ovh4 is offline',
      'CT 302 ct2: no snapshot is possible, one of its disks cannot be snapshotted',
    ]);
  });

  test('asked for one guest that cannot be snapshotted, it names the disk and a way', async () => {
    const world = withScheduledGuests(1);
    world.guests[0] = { ...world.guests[0]!, volumes: [{ key: 'mp0', volid: '/mnt/photos', replicate: true }] };
    world.unable = [300];
    const { why, next } = await refusalOf('snapshot keep', { vmid: '300' }, world, { defaults: everyone });
    expect([why, next]).toEqual([expect.stringContaining('mp0 (/mnt/photos)'), expect.stringContaining('backup run')]);
  });

  test('what replication may need as its base stays, what a person made always does', async () => {
    const world = withScheduledGuests(1);
    const now = NOW / 1000;
    const old = scheduledSnapshot('hourly', now - 100 * HOUR);
    const byHand = snapshot('bascule-hourly-by-hand', 200, { description: 'x\nbascule:r-1' });
    world.snapshots[300] = [byHand, old, scheduledSnapshot('hourly', now)];
    expect((await keep(world)).steps.map(({ name }) => name)).toEqual([`delete-300-${old.name}`]);
    world.jobs = [job('300-0', 'ovh2', 'ovh3')];
    const refused = await refusalOf('snapshot keep', {}, world, { defaults: everyone });
    expect(refused.why).toContain('1 expired kept, replication may need them (300-0 has not run yet)');
  });

  test('without rules, and without quorum, nothing is planned', async () => {
    const none = await refusalOf('snapshot keep', {}, withScheduledGuests(1), {
      defaults: { ...defaults, snapshots: [] },
    });
    expect(none).toMatchObject({ kind: 'not-found', next: expect.stringContaining('house.snapshots') });
    const world = withScheduledGuests(1);
    world.membership = { quorate: false, present: 1 };
    expect((await refusalOf('snapshot keep', {}, world, { defaults: everyone })).kind).toBe('no-quorum');
  });
});
