import { expect, test } from 'vitest';
import { checks } from '../../../handlers/checks/index.ts';
import { makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { commandNamed, parse, planContext, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { access, accessGranted, around } from '../../support/commands/fake-access.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { normal } from '../../support/commands/normal-cases.ts';

const ask = { person: '@alice', vmid: '103' };
const ways = (plan: Plan) => [
  ...new Set(changesOfPlan(plan).flatMap((one) => (one.kind === 'access' ? [one.how] : []))),
];

test.each([
  ['ssh grant', {}, 'running', access, 'give'],
  ['ssh grant', { stopped: 'wait' }, 'stopped', access, 'give'],
  ['ssh extend', { for: '2d' }, 'running', accessGranted, 'give'],
  ['ssh revoke', { account: 'keep' }, 'running', accessGranted, 'end'],
  ['ssh revoke', {}, 'stopped', accessGranted, 'end'],
] as const)('every step of %s %j in a %s container goes the same way', async (name, more, status, there, how) => {
  const world = fourNodes();
  world.guests[0] = { ...world.guests[0]!, status };
  expect(ways(await planOf(name, { ...ask, ...more }, world, around(there())))).toEqual([how]);
});

test.each(['ssh revoke', 'person remove'])('%s ends the way in while the cluster does not answer', async (name) => {
  const context = planContext(fourNodes(), around(accessGranted()));
  const silent = async () => fail('unavailable', { what: 'No answer', why: 'It timed out', next: '', sent: 'no' });
  const reader = { ...context.reader, guests: silent, nodes: silent };
  const cutOff = { ...context, reader, everything: reader, clusters: [{ ...context.clusters[0]!, reader }] };
  const command = commandNamed(name) as ChangeCommand;
  const plan = await makeCheckedPlan(command, parse(command, { person: '@alice' }), cutOff, checks);
  expect(changesOfPlan(plan)).toContainEqual(expect.objectContaining({ kind: 'jump-keys', node: 'ovh1' }));
});

test('old keys are not kept for a container that the asker may not see', async () => {
  const [options, , drifted] = normal['ssh keep']!;
  const failure = await refusalOf('ssh keep', options, fourNodes(), { ...drifted, sees: (vmid) => vmid !== 110 });
  expect(failure.why).toBe('The old keys of Alice also open what you may not see');
});
