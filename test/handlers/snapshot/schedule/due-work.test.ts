import { describe, expect, test } from 'vitest';
import { snapshots } from '../../../../handlers/schedules/snapshots.ts';
import { findSnapshotWork } from '../../../../handlers/snapshot/schedule/due-work.ts';
import { scheduledSnapshotName, scheduledSnapshotNote } from '../../../../handlers/snapshot/schedule/retention.ts';
import type { ScheduleContext } from '../../../../src/core/commands/schedule.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { type Around, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { type FakeWorld, fakeView, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { everyone, withScheduledGuests } from './scheduled-guests.ts';

describe('scheduled snapshots', () => {
  const DAY = 86_400;
  function three(): FakeWorld {
    const fake = withScheduledGuests(3);
    for (const { vmid } of fake.guests)
      fake.snapshots[vmid] = [1, 2, 3, 4]
        .map((hours) => {
          const at = NOW / 1000 - 5 * DAY - hours * 3600;
          return {
            name: scheduledSnapshotName('hourly', at),
            at,
            description: `${scheduledSnapshotNote('hourly')}\nbascule:r-1`,
            usable: true,
            memory: false,
          };
        })
        .toReversed();
    return fake;
  }
  const keep = (fake: FakeWorld, around: Around = {}) =>
    planOf('snapshot keep', {}, fake, { defaults: everyone, ...around });

  test('of a guest that another run holds wait, and those of the others do not wait with it', async () => {
    const plan = await keep(three(), { reserved: ['lock:guest/off/301'] });
    expect(plan.locks).toEqual(['guest/off/300', 'guest/off/302']);
    expect(plan.observations[0]?.value).toContain('CT 301 ct1: another run works on it, or its result is unknown');
  });

  test('are asked for without the guests of runs in doubt', async () => {
    const fake = three();
    const asked: string[] = [];
    const doubt = {
      state: 'in-doubt',
      plan: { locks: ['guest/off/300', 'guest/off/301', 'guest/off/302'], reserves: [] },
    };
    await snapshots.run({
      cluster: 'off',
      clock: { now: () => NOW, wait: async () => {} },
      zone: 'Europe/Paris',
      root: '/pve ',
      reader: fakeView(fake),
      defaults: everyone,
      requests: async () => [doubt as unknown as RequestRecord],
      requestCommand: async (command: string) => {
        asked.push(command);
        return { refused: 'x' };
      },
      recall: async () => undefined,
      remember: async () => undefined,
      postNotice: async () => undefined,
    } as unknown as ScheduleContext);
    expect(asked).toEqual([]);
  });

  test('are neither made nor deleted by a clock that is far from that of the node', async () => {
    const fake = three();
    expect((await keep(fake)).title).toBe('Scheduled snapshots: create 3, delete 9');
    fake.ahead = -400 * DAY * 1000;
    const refused = await refusalOf('snapshot keep', {}, fake, { defaults: everyone });
    expect(refused.why).toContain('the clocks of ovh2 and of the bot differ by more than 10 min');
    fake.ahead = 30_000;
    expect((await keep(fake)).steps).toHaveLength(12);
  });

  test.each([
    [true, 0],
    [false, 3],
  ])(
    'on a node that tells no time, with doubt about the own clock %s, are due on %i guests',
    async (isInDoubt, count) => {
      const reader = fakeView({ ...three(), ahead: undefined });
      const clock = { now: () => NOW, check: { isInDoubt: () => isInDoubt } };
      const context = { reader, everything: reader, defaults: everyone, clock, zone: 'UTC', reserved: new Set() };
      expect((await findSnapshotWork(await reader.guests(), context as never)).guests).toHaveLength(count);
    },
  );
});
