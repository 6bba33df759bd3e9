import { expect, test, vi } from 'vitest';
import { replicationMissingWeekly } from '../../../handlers/schedules/replication-missing.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { defaults } from '../../support/commands/call-command.ts';
import { type FakeWorld, fakeView, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { recalling } from '../../support/commands/recalling.ts';
import { ha, onZfs } from '../replication/status/sample-copies.ts';

/** Sunday 15 November, 14:02 in Paris. */
const looks = async (four: FakeWorld, at: number, memory: { value?: Json }, reader = fakeView(four)) => {
  const notices: Notice[] = [];
  const context = {
    ...{ cluster: 'off', root: '/pve ', zone: 'Europe/Paris', defaults, reader },
    clock: { now: () => at, wait: async () => undefined },
    recall: recalling(() => memory.value),
    remember: async (value: Json) => void Object.assign(memory, { value }),
    postNotice: async (notice: Notice) => void notices.push(notice),
  } as unknown as ScheduleContext;
  await replicationMissingWeekly.run(context);
  return notices.map(({ card, offers = [] }) => [card.title, ...offers.map(({ label }) => label)]);
};
const MONDAY = NOW + 18 * 3600_000;

test('the schedule posts the list on Mondays with a button for each guest, and nothing at its first look', async () => {
  const memory = {};
  const four = onZfs();
  expect(await looks(four, NOW, memory)).toEqual([]);
  expect(await looks(four, MONDAY - 3600_000, memory)).toEqual([]);
  const title = '4 guests without a known current copy on another node: cluster off';
  expect(await looks(four, MONDAY, memory)).toEqual([[title, 'Replicate 110', 'Replicate 117', 'Replicate 200']]);
  expect(await looks(four, MONDAY + 300_000, memory)).toEqual([]);
  four.jobs.push({ ...four.jobs[0]!, id: '110-0', guest: 110 });
  expect(await looks(four, MONDAY + 600_000, memory)).toEqual([[title, 'Replicate 117', 'Replicate 200']]);
});

test('the schedule lists nobody whose storage cannot be replicated, unless HA counts on them', async () => {
  const four = onZfs();
  const onDir = [{ key: 'rootfs', storage: 'local', volid: 'local:x', replicate: true }];
  four.guests = four.guests.filter(({ vmid }) => vmid === 117).map((guest) => ({ ...guest, volumes: onDir }));
  const memory = {};
  await looks(four, NOW, memory);
  expect(await looks(four, MONDAY, memory)).toEqual([]);
  four.services = [ha(117)];
  expect(await looks(four, MONDAY + 7 * 86_400_000, memory)).toEqual([
    ['1 guest without a known current copy on another node: cluster off'],
  ]);
});

test('between its lists, the schedule asks the cluster nothing, and leaves a guest that comes under HA to monitoring', async () => {
  // Until monitoring had that alert, the memory also held HA's guests.
  const memory = { value: { week: '2026-46', ha: [], open: {} } };
  const four = onZfs();
  four.services = [ha(117)];
  const reader = fakeView(four);
  const reads = (['haServices', 'replicationJobs', 'guests'] as const).map((name) => vi.spyOn(reader, name));
  expect(await looks(four, NOW, memory, reader)).toEqual([]);
  for (const read of reads) expect(read).not.toHaveBeenCalled();
});
