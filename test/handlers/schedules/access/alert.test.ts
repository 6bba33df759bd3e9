import { expect, test } from 'vitest';
import {
  describeClosings,
  postClosed,
  showAlerts,
  unreadProblem,
} from '../../../../handlers/schedules/access/alert.ts';
import type { Closing } from '../../../../handlers/schedules/access/judge.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import type { Notice, ScheduleContext } from '../../../../src/core/commands/schedule.ts';
import type { CtUser } from '../../../../src/core/node-program/nodes.ts';

const NOW = 1000;
const GUEST = { vmid: 103, type: 'lxc', name: 'robotoff' } as Guest;
const USERS = [
  { name: 'root', keys: [{ ours: false, comment: 'admin' }] },
  { name: 'alice', keys: [{ ours: true }, { ours: false, comment: 'laptop' }] },
  { name: 'bob', keys: [{ ours: true }] },
] as unknown as CtUser[];

// biome-ignore format: one case on each line
test.each<[string, Partial<Closing>, RegExp | undefined]>([
  ['is not posted if it only ends a grant', { user: 'bob' }, undefined],
  ['is posted if its lock disables a key that was added by hand', {}, /closed: .*lock of alice also disables 1 key added by hand: laptop\./],
  ['is not posted if that key goes on working', { locks: false }, undefined],
  ['is posted if the access had come back', { user: 'bob', by: 'access-after-start' }, /closed again: .*account of dana had come with/],
])('a closing %s', async (_, more, says) => {
  const posted: string[] = [];
  const context = { people: async () => [], postNotice: ({ card }: Notice) => posted.push(JSON.stringify(card)) };
  const notes = describeClosings([{ by: 'access-ended', person: 'dana', user: 'alice', locks: true, ...more }], USERS);
  await postClosed(GUEST, { at: NOW, requests: ['r1'], ...notes }, context as unknown as ScheduleContext);
  expect(posted).toEqual(says ? [expect.stringMatching(says)] : []);
});

test.each([
  ['is no alert before its time', NOW + 1, []],
  ['is an alert from its time on', NOW, ['ssh-access/103']],
])('a problem with access %s', async (_, showAt, expected) => {
  let shown: unknown;
  const context = {
    clock: { now: () => NOW },
    showAlerts({ problems }: { problems: { incident: string }[] }) {
      shown = problems.map(({ incident }) => incident);
    },
  };
  const problem = { ...unreadProblem(GUEST, 'no SSH', true), showAt };
  await showAlerts(
    { since: 0, seenUntil: 0, guests: { 103: { problem }, 104: {} } },
    context as unknown as ScheduleContext,
  );
  expect(shown).toEqual(expected);
});
