import { expect, test } from 'vitest';
import { expectPlan, typed } from '../../support/commands/command-cases.ts';
import { nodesAllowing } from '../../support/commands/fake-nodes.ts';
import { createTask, killed } from '../../support/commands/killed-create.ts';
import { guest } from '../../support/commands/scenario.ts';
import { locked, plan, refusal } from '../ct/locked-container.ts';

test('ct unlock says what the work behind a lock may have left, and leaves a lock that is meant to stay', async () => {
  expect((await plan(locked('rollback'))).risks[0]?.says).toContain('Some disks may be rolled back and others not');
  expect((await refusal(locked(), killed(110))).why).toBe('The guest is not locked');
  expect((await refusal(locked('mounted'), killed(110))).next).toContain('pct unmount 110');
});

test('unlock leaves the lock of a hibernated VM, and says how to wake it', () =>
  expectPlan(
    'vm unlock',
    { why: /lock \(suspended\)/, next: /hibernated.*start.*200/ },
    typed({ vmid: '200' }),
    guest(200, { lock: 'suspended' }),
  ));

test('a node that does not allow the verb is told how to allow it', async () => {
  const { next } = await refusal(locked('backup'), { nodes: nodesAllowing('ct.unlock') });
  expect(next).toContain('bascule setup node --verbs guest.unlock');
});

test('unlock has the node remove the lock, which needs SSH access', async () => {
  expect((await plan(locked('backup'))).steps).toMatchObject([{ call: { verb: 'guest.unlock' } }]);
  expect((await refusal(locked('backup'), {})).why).toContain('node account');
});

test('unlock is refused while a task is running', async () => {
  const tasks = [{ ...createTask(110, 'vzdump'), exit: undefined }];
  expect((await refusal({ ...locked('backup'), tasks }, {})).next).toContain('task stop');
});
