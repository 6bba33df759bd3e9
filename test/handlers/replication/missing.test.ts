import { describe, expect, test, vi } from 'vitest';
import { replicationMissingWeekly } from '../../../handlers/schedules/replication-missing.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { answerOf, defaults } from '../../support/commands/call-command.ts';
import { type FakeWorld, fakeView, fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { alertsWith, sentDisk } from '../../support/commands/fake-copies.ts';

const onZfs = (): FakeWorld => {
  const four = fourNodes();
  four.guests = four.guests.map((guest) => ({
    ...guest,
    volumes: [{ key: 'rootfs', storage: 'local-zfs', volid: `local-zfs:subvol-${guest.vmid}-disk-0`, replicate: true }],
  }));
  return four;
};
const ha = (vmid: number) => ({ sid: `ct:${vmid}`, node: 'ovh2', state: 'started', requested: 'started' });

describe('replication missing', () => {
  test('lists guests that no other node could start with current data, those under HA first', async () => {
    const four = onZfs();
    four.services = [ha(117)];
    four.states = [{ ...four.states[0]!, failCount: 3, lastSync: NOW / 1000 - 7200 }];
    const card = await answerOf('replication missing', {}, four);
    expect(card.title).toBe('4 guests without a known current copy on another node: cluster off');
    expect(card.lines?.at(-1)).toBe('Next: /pve replication add vmid:117 target:ovh3');
    expect(card.table?.rows).toEqual([
      ['117 wiki', 'no replica', 'ovh2', 'HA'],
      ['103 robotoff', 'copy is 2 h old', 'ovh1', ''],
      ['110 metabase', 'no replica', 'ovh1', ''],
      ['200 win', 'no replica', 'ovh3', ''],
    ]);
  });

  test('counts copies by syncoid, but not for HA, and names what of a guest has none', async () => {
    const four = onZfs();
    four.services = [ha(117)];
    const images = { key: 'mp0', source: '/tank/images', dataset: 'tank/images', excluded: true, copies: [] };
    const alerts = alertsWith({
      103: { node: 'ovh1', disks: [{ ...sentDisk(103, 'ovh4'), copies: [] }, images] },
      110: { node: 'ovh1', disks: [sentDisk(110, 'vault')] },
      117: { node: 'ovh2', disks: [sentDisk(117, 'ovh4')] },
      200: { node: 'ovh3', disks: [sentDisk(200, 'ovh4'), images] },
    });
    expect(
      (await answerOf('replication missing', {}, four, { alerts })).table?.rows.map((row) => row.slice(0, 2)),
    ).toEqual([
      ['117 wiki', 'copy on ovh4 is 1 h old, but HA needs a replica'],
      ['103 robotoff', 'replicated, but no copy of mp0 (tank/images)'],
      ['200 win', 'no copy of mp0 (tank/images); the rest: copy on ovh4 is 1 h old'],
    ]);
  });

  test('leaves out guests whose disks every node sees, and says why others cannot be copied', async () => {
    const four = onZfs();
    const disk = (storage: string) => [{ key: 'rootfs', storage, volid: `${storage}:x`, replicate: true }];
    four.guests = [
      { ...four.guests[1]!, volumes: disk('backups') },
      { ...four.guests[2]!, volumes: disk('local') },
    ];
    const card = await answerOf('replication missing', {}, four);
    expect(card.table?.rows).toEqual([['117 wiki', 'no replica: local is dir, only ZFS can be replicated', 'ovh2']]);
  });
});

describe('the schedule', () => {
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

  test('posts the list on Mondays with a button for each guest, and nothing at its first look', async () => {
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

  test('lists nobody whose storage cannot be replicated, unless HA counts on them', async () => {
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

  test('reads only that guest, its node and its usual target while a notice stands open', async () => {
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

  test('says at once that a guest came under HA without a copy, and when that has ended', async () => {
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
});
