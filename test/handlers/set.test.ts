import { expect, test } from 'vitest';
import { goldenPlan } from '../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../support/commands/command-cases.ts';
import { off } from '../support/commands/scenario.ts';
import { PLANNED, plan, refusal, usual, without, worldWith } from './guest/set/cases.ts';

test('several settings make one plan, in which each step has its undo and the pool comes last', async () => {
  const options = { tags: 'edge,-web', notes: 'Asks the shop team', onboot: 'no', pool: 'data' };
  const made = await plan(options, worldWith({ tags: ['web'], pool: 'web', onboot: true }));
  expect(made.steps.map(({ name, undo }) => [name, undo?.length])).toEqual([
    ['tags', 1],
    ['notes', 1],
    ['start-at-boot', 1],
    ['pool', 1],
  ]);
  const { text, file } = goldenPlan('set', made);
  await expect(text).toMatchFileSnapshot(file);
});

test('nothing is planned without a setting, or for what the guest has already', async () => {
  expect((await refusal({})).why).toBe('The command names no setting');
  const same = { tags: 'Web', notes: 'none', onboot: 'yes', pool: 'WEB', address: '10.1.0.103' };
  const world = worldWith({ tags: ['web'], pool: 'web', onboot: true });
  expect((await refusal(same, world)).why).toBe('The guest has these settings already');
});

// biome-ignore format: this is a table
test.each<Row>([
  ['needs a setting', { refused: 'bad-input' }],
  ['needs the node of the guest', { refused: 'unavailable', what: /not changed/ }, typed({ tags: 'a' }), off('ovh1')],
  ['is tied to this very guest', { intent: { node: 'ovh1' }, target: { identity: 'BC:24:11:00:01:03', protected: false }, reserves: [], dangers: [] }, typed({ tags: 'a' })],
  ['does not need that right for a pool', PLANNED, typed({ pool: 'web' }), without('VM.Config.Options')],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, ...given));
