import { expect, test } from 'vitest';
import { readAgentCheck } from '../../../handlers/guest/unresponsive-vms.ts';
import { DOWN, NOW, runs, T } from '../../src/incidents/outcomes/sample-outcomes.ts';

test.each([
  [false, 'not checked: monitoring has had no answer'],
  [true, 'its guest agent has been silent for 1 h'],
])('of a silent VM (its agent has answered before: %s), show says “%s”', async (hasAnswered, words) => {
  const outcomes = async () => [{ ...runs(200, DOWN), agentSilentSince: T }];
  const context = { alerts: { outcomes, hasAgentAnswered: () => hasAnswered }, reader: {}, clock: { now: () => NOW } };
  expect((await readAgentCheck({ vmid: 200 } as never, context as never)).says).toContain(words);
});
