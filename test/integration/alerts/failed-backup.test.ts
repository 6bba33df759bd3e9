import { expect, test } from 'vitest';
import { runWithAlerts } from '../../src/monitoring/monitored-world.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a failed backup is posted with its cause, and resolved by the next good one', async () => {
  const world = await openTestWorld({ watch: true, automations: [], cluster: { alerts: [{ slack: OPS }] } });
  const { simulator } = world;
  const [job] = simulator.world.state.backupJobs.values();
  async function backUpWiki() {
    const upid = simulator.backupJobs.run({ ...job!, vmid: '117' }, world.guest(117)!.node);
    await expect.poll(() => simulator.tasks.find(upid)?.endtime).toBeDefined();
    await runWithAlerts(world, 120, 60);
    return (await world.store.incidents({ states: ['open'] })).map(({ kind }) => kind);
  }
  await runWithAlerts(world, 120, 60);

  simulator.onTask({ type: 'vzdump', id: '117' }, { fail: 'Input/output error', stage: 'writing' });
  expect(await backUpWiki()).toContain('backup-failed');
  await world.vera.seesAlert('backup-failed', '117 wiki', 'Input/output error');

  expect(await backUpWiki()).not.toContain('backup-failed');
});
