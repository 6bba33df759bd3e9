import { expect, test } from 'vitest';
import { snapshots } from '../../../../handlers/schedules/snapshots.ts';
import { scheduledSnapshotName, scheduledSnapshotNote } from '../../../../handlers/snapshot/schedule/retention.ts';
import type { Notice, ScheduleContext } from '../../../../src/core/commands/schedule.ts';
import { fail } from '../../../../src/core/failure.ts';
import type { Json } from '../../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { defaults, planOf } from '../../../support/commands/call-command.ts';
import { fakeView, fourNodes, NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { recalling } from '../../../support/commands/recalling.ts';

/** Somebody shortens a retention in the config: nothing may be deleted before they have seen what goes. */

const DAY = 86_400;

const notSeen = async () => fail('unavailable', { what: 'Nothing was seen', why: 'ovh2 is down', next: 'wait' });

/** CT 300 with a monthly snapshot of today and two old ones, and the schedule with its memory. */
function home() {
  const fake = fourNodes();
  fake.jobs = [];
  fake.guests = [{ vmid: 300, name: 'wiki', node: 'ovh2', status: 'running', tags: ['prod'], networks: [] }];
  fake.snapshots[300] = [40, 20, 0].map((days) => {
    const at = NOW / 1000 - days * DAY;
    const description = `${scheduledSnapshotNote('monthly')}\nbascule:r-1`;
    return { name: scheduledSnapshotName('monthly', at), at, description, usable: true, memory: false };
  });
  const notices: Notice[] = [];
  const deleted: string[] = [];
  const look = { fails: false };
  let memory: Json | undefined;
  const rulesOf = (monthly: number) => ({ ...defaults, snapshots: [{ vmids: [], tags: ['prod'], keep: { monthly } }] });
  return {
    fake,
    notices,
    deleted,
    look,
    rulesOf,
    round: (monthly: number) =>
      snapshots.run({
        cluster: 'off',
        clock: { now: () => NOW, wait: async () => {} },
        zone: 'Europe/Paris',
        root: '/pve ',
        reader: Object.assign(fakeView(fake), look.fails ? { snapshots: notSeen } : {}),
        defaults: rulesOf(monthly),
        requests: async () => [],
        recall: recalling(() => memory),
        remember: async (value: Json) => {
          memory = value;
        },
        postNotice: async (notice: Notice) => void notices.push(notice),
        requestCommand: async (command: string, options: Record<string, string>) => {
          const plan = await planOf(command, options, fake, { defaults: rulesOf(monthly) });
          deleted.push(...plan.steps.map(({ name }) => name).filter((name) => name.startsWith('delete-')));
          return { request: { plan } as RequestRecord };
        },
      } as unknown as ScheduleContext),
  };
}

test('a shorter retention deletes nothing by itself, says what would go, and asks', async () => {
  const { round, notices, deleted, fake, rulesOf } = home();
  await round(60 * DAY);
  await round(120);
  expect(deleted).toEqual([]);
  expect(notices.at(-1)).toMatchObject({
    card: {
      title: 'Delete 2 snapshots? The config keeps them for less time now: cluster off',
      lines: [expect.stringContaining('Nothing was deleted yet'), expect.stringContaining('wiki: 2 monthly')],
    },
    offers: [{ command: 'snapshot keep', options: {} }],
  });
  const plan = await planOf('snapshot keep', {}, fake, { defaults: rulesOf(120) });
  expect(plan.steps.filter(({ name }) => name.startsWith('delete-300-'))).toHaveLength(2);
});

test('nothing goes and nothing is called decided while nobody has decided, whatever rounds pass and nodes are down', async () => {
  const { round, notices, deleted, look } = home();
  await round(60 * DAY);
  for (const fails of [false, true, false, true, false]) {
    look.fails = fails;
    await round(120);
  }
  expect(deleted).toEqual([]);
  expect(notices.length).toBeGreaterThan(0);
  for (const { card } of notices) expect(card.title).toMatch(/^Delete 2 snapshots\?/);
});

test('after the decision the notice says so, and the shorter time counts', async () => {
  const { round, notices, fake } = home();
  await round(60 * DAY);
  await round(120);
  fake.snapshots[300] = fake.snapshots[300]!.slice(-1);
  await round(120);
  expect(notices.at(-1)!.key).toBe(notices[0]!.key);
  expect(notices.at(-1)!.card.title).toContain('Decided');
  await round(120);
  expect(notices).toHaveLength(2);
});

test('what is past its time by the old rule, too, goes without a question', async () => {
  const { round, notices, deleted } = home();
  await round(30 * DAY);
  expect(deleted).toHaveLength(1);
  expect(notices).toEqual([]);
});
