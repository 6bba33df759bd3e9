import { expect, test } from 'vitest';
import type { SlackApi } from '../../../adapters/slack/api.ts';
import { groupLookup } from '../../../adapters/slack/groups.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openWorkspace } from './workspace-with-bot.ts';

test('group membership is looked up once for all who ask, and told per person', async () => {
  const { driver } = await openWorkspace();
  driver.slack.group('S000SRE', ['U000ALICE']);
  driver.slack.group('S000DBA', ['U000ALICE', 'U0000BOB']);
  const groups = ['S000SRE', 'S000DBA'];
  const [alice, bob] = await Promise.all(['U000ALICE', 'U0000BOB'].map((id) => driver.chat.groupsOf(id, groups)));
  expect(alice).toEqual(groups);
  expect(bob).toEqual(['S000DBA']);
  expect(driver.slack.calls('usergroups.users.list')).toHaveLength(2);
});

test('a membership that cannot be known is a failure, never an answer', async () => {
  const { driver } = await openWorkspace();
  driver.slack.group('S000SRE', ['U000ALICE']);
  const ask = () => failureOf(driver.chat.groupsOf('U000ALICE', ['S000SRE']));
  driver.slack.failNext('usergroups.users.list', { kind: 'error', error: 'plan_upgrade_required' });
  expect((await ask()).why).toContain('plan_upgrade_required');
  driver.slack.failNext('usergroups.users.list', { kind: 'rate-limited', retryAfter: 30 });
  expect(await ask()).toMatchObject({ status: 429 });
  const before = driver.slack.calls('usergroups.users.list').length;
  expect(await ask()).toMatchObject({ status: 429 });
  expect(driver.slack.calls('usergroups.users.list')).toHaveLength(before);
});

test('who was in a group when Slack last told is remembered, also of those who never asked', async () => {
  const { driver } = await openWorkspace();
  driver.slack.group('S000SRE', ['U000ALICE', 'U0000BOB']);
  driver.slack.group('S000DBA', ['U0000BOB']);
  await driver.chat.groupsOf('U000ALICE', ['S000SRE']);
  expect(driver.chat.lastKnownGroupsOf('U0000BOB', ['S000SRE', 'S000DBA'])).toEqual(['S000SRE']);
  expect(driver.chat.lastKnownGroupsOf('U000CAROL', ['S000SRE'])).toEqual([]);
});

test.each([1, 3, 4, 7, 20])(
  '%i groups, asked for all the time, stay within the 20 lookups a minute of Slack',
  async (count) => {
    let now = 0;
    const calls: number[] = [];
    const api = { call: async () => ({ users: [calls.push(now)] }) } as unknown as SlackApi;
    const { groupsOf } = groupLookup(api, () => now);
    const groups = Array.from({ length: count }, (_, n) => `S${n}`);
    for (; now < 300_000; now += 1000) await groupsOf('U000ALICE', groups);
    const inMinuteTo = (end: number) => calls.filter((at) => at > end - 60_000 && at <= end).length;
    expect(Math.max(...calls.map(inMinuteTo))).toBeLessThanOrEqual(20);
  },
);
