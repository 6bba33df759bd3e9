import { expect, test } from 'vitest';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../support/commands/fake-nodes.ts';
import { createTask } from '../../support/commands/killed-create.ts';

test('stopping a task of an unknown type warns that its remains are unknown', async () => {
  const task = { ...createTask(103, 'vzconvert'), exit: undefined };
  const world = Object.assign(fourNodes(), { tasks: [task] });
  const { risks } = await planOf('task stop', { id: task.upid }, world, { nodes: nodesAllowing('task.stop') });
  expect(risks).toMatchObject([{ code: 'half-written', says: expect.stringContaining('does not know') }]);
});
