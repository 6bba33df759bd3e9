import { expect, test, vi } from 'vitest';
import { replicationMissingWeekly } from '../../../handlers/schedules/replication-missing.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { defaults } from '../../support/commands/call-command.ts';
import { type FakeWorld, fakeView, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { ha, onZfs } from '../replication/status/sample-copies.ts';

/** Sunday 15 November, 14:02 in Paris. */
const looks = async (four: FakeWorld, at: number, memory: { value?: Json }, reader = fakeView(four)) => {
  const notices: Notice[] = [];
  const context = {
    ...{ cluster: 'off', root: '/pve ', zone: 'Europe/Paris', defaults, reader },
    clock: { now: () => at, wait: async () => undefined },
    recall: async () => memory.value,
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
  expect(await looks(four, MONDAY + 300_000, memory)).toEqual([
    ['HA without a replica: CT 117 wiki can start only on ovh2'],
  ]);
});

test('the schedule reads only that guest, its node and its usual target while a notice stands open', async () => {
  const memory = {};
  const four = onZfs();
  await looks(four, NOW, memory);
  four.services = [ha(117)];
  await looks(four, NOW + 300_000, memory);
  const reader = fakeView(four);
  const [details, storages] = [vi.spyOn(reader, 'guestDetail'), vi.spyOn(reader, 'storages')];
  await looks(four, NOW + 600_000, memory, reader);
  expect(details.mock.calls.map(([{ vmid }]) => vmid)).toEqual([117]);
  expect(new Set(storages.mock.calls.map(([node]) => node))).toEqual(new Set(['ovh2', 'ovh3']));
});

test('the schedule says at once that a guest came under HA without a copy, and when that has ended', async () => {
  const memory = {};
  const four = onZfs();
  await looks(four, NOW, memory);
  four.services = [ha(117)];
  expect(await looks(four, NOW + 300_000, memory)).toEqual([
    ['HA without a replica: CT 117 wiki can start only on ovh2', 'Replicate 117'],
  ]);
  expect(await looks(four, NOW + 600_000, memory)).toEqual([]);
  four.services = [];
  expect((await looks(four, NOW + 900_000, memory))[0]?.[0]).toContain('Resolved: 117');
});
