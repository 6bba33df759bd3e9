import { expect, test } from 'vitest';
import { planOf } from '../../../support/commands/call-command.ts';
import { fourNodes, job } from '../../../support/commands/fake-cluster-reader.ts';

test('a job that is disabled is not said to go on copying', async () => {
  const world = fourNodes();
  world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
  const { observations } = await planOf('ct migrate', { vmid: '103', target: 'ovh2' }, world);
  expect(observations).toContainEqual({ label: 'Replication', value: '103-0 stays disabled' });
});
