import { expect, test } from 'vitest';
import { readAgentCheck, readUnresponsiveVms } from '../../../handlers/guest/unresponsive-vms.ts';
import { DOWN, NOW, runs, T } from '../../src/incidents/outcomes/sample-outcomes.ts';

test.each([
  [false, 'not checked: monitoring has had no answer'],
  [true, 'its guest agent has been silent for 1 h'],
])('of a silent VM (its agent has answered before: %s), show says “%s”', async (hasAnswered, words) => {
  const outcomes = async () => [{ ...runs(200, DOWN), agentSilentSince: T }];
  const context = { alerts: { outcomes, hasAgentAnswered: () => hasAnswered }, reader: {}, clock: { now: () => NOW } };
  expect((await readAgentCheck({ vmid: 200 } as never, context as never)).says).toContain(words);
});

test('list marks a hung VM as NOT RESPONDING and a frozen one as FROZEN, unless that is expected', async () => {
  const hung = (vmid: number) => ({ ...runs(vmid, DOWN), agentSilentSince: T });
  const outcomes = async () => [
    hung(200),
    { ...hung(201), isAccepted: true },
    runs(202, DOWN),
    { ...runs(203, DOWN), frozenSince: T },
  ];
  const list = async () => [{ news: [{ kind: 'guest-unresponsive' }] }];
  expect(await readUnresponsiveVms({ alerts: { list, outcomes }, reader: {} } as never)).toEqual(
    new Map([
      [200, 'NOT RESPONDING'],
      [203, 'FROZEN'],
    ]),
  );
});
