import { expect, onTestFinished, test } from 'vitest';
import { SILENCE_RECORDS } from '../../../../src/core/alerts/incident.ts';
import { openFleetWorld } from '../../../support/fakes/fleet-world.ts';

test.each([
  ['stays free', false],
  ['is given to a new guest at once', true],
])('destroying a guest that needs no backup calls nobody, if its number %s', async (_, hasHeir) => {
  const site = { at: '2027-01-12T09:00', isTidy: true, automations: [], nights: 1, snapshots: 0 };
  const world = await openFleetWorld({ ...site, clusters: ['s1'] });
  onTestFinished(() => world.close());
  const simulator = world.fleet.cluster('s1');
  const { guests, backupJobs } = simulator.world.state;
  for (const job of backupJobs.values()) Object.assign(job, { exclude: '103' });
  const value = { id: 's', cluster: 's1', vmid: 103, kind: 'backup-not-covered', reason: 'scratch', by: 'alice' };
  await world.startBot();
  await world.passes(8, 4);
  await world.store.writeRecord({ shelf: SILENCE_RECORDS, key: 's', value, run: 'r', at: world.now() }, []);
  await world.passes(2);
  expect(await world.store.incidents({ states: ['open'] })).toMatchObject([{ heldFor: 'silenced' }]);

  const { messages, replies } = await world.hears(async () => {
    simulator.tasks.start({ node: 's1a', type: 'vzdestroy', id: '103' }, async () => {
      if (hasHeir) simulator.world.guest(103)!.config['hostname'] = 'heir';
      else guests.delete(103);
    });
    await world.passes(2, 0.25);
    await world.passes(8, 2);
  });
  expect([...messages, ...replies].filter(({ calls }) => calls)).toEqual([]);
  expect(await world.store.incidents({ states: ['open'] })).toEqual([]);
  expect(await world.store.keptRecords(SILENCE_RECORDS)).toEqual([]);
});
