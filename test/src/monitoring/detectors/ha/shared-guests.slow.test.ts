import { expect, test } from 'vitest';
import { demoWorld } from '../../../../../adapters/simulator/cluster/demo-world.ts';
import { finishRun, letTimePass } from '../../../../support/fakes/small-site.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';

test.each([
  ['shared storage has lost nothing', false, /lost only what was not yet written to shared storage nas/],
  ['a backup is not said to have lost only what its replica lacks', true, /from its backup of .*: lost up to/],
])('a guest that is recovered from %s', async (_name, isFromBackup, said) => {
  const spec = demoWorld();
  spec.storages.push({ id: 'nas', type: 'nfs', shared: true, content: ['images', 'rootdir'], total: 2 ** 40 });
  Object.assign(spec, {
    guests: [{ vmid: 143, name: 'ledger', node: 'ovh2', storage: isFromBackup ? 'local-zfs' : 'nas' }],
  });
  Object.assign(spec, { ha: [], haRules: [], replication: isFromBackup ? [{ id: '143-0', target: 'ovh1' }] : [] });
  const world = await openTestWorld({ automations: [], ssh: true, simulator: { speed: 1, world: spec } });
  const { volid } = world.simulator.backups.add(143, { storage: 'backups' });
  await letTimePass(world, 2);
  await world.simulator.unplug('ovh2');
  await letTimePass(world, 2);

  await world.alice.says(`recover 143 seen:"its power is off"${isFromBackup ? ` from:${volid}` : ''}`);
  await world.oscar.clicks('Approve', 'ledger');
  await finishRun(world);
  await letTimePass(world, 2);

  expect(await world.oscar.reads('UNREACHABLE: ovh2', '143 ledger was started on')).toMatch(said);
});
