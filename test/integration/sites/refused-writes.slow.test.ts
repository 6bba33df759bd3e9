import { expect, test } from 'vitest';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import { SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { addSan, setSanPath } from '../../../adapters/simulator/systems/san.ts';
import { setExport } from '../../../adapters/simulator/systems/shares.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** One host keeps its guests on a SAN or share, which fails writes too briefly for Proxmox's list to show it. */

const [NODE, STORAGE] = ['pve', 'local-lvm'];

async function openSite(type: 'lvm' | 'nfs') {
  const spec = structuredClone(SITE_WORLDS.homelab());
  Object.assign(spec.storages.find(({ id }) => id === STORAGE)!, { type, shared: true, hasThinPool: undefined });
  const simulator = { world: spec, speed: 0 };
  const world = await openTestWorld({ ssh: true, watch: true, automations: [], simulator, cluster: { house: {} } });
  const cluster = world.simulator.world;
  world.simulator.backups.addRunOfEachJob(lastNightOf(cluster));
  const alerts = async () => {
    const open = await world.store.incidents({ states: ['open'] });
    return open.filter(({ severity }) => severity !== 'notice').map(({ key, severity }) => `${severity} ${key}`);
  };
  return { world, cluster, alerts };
}

test.each([
  ['queues', true, []],
  ['fails writes', false, [`error space/read-only/${STORAGE}`]],
])('the page about a SAN that %s ends together with what it has left', async (_, queues, left) => {
  const { world, cluster, alerts } = await openSite('lvm');
  addSan(cluster, { queues });
  await letTimePass(world, 4, 2);
  for (const path of [0, 1] as const) setSanPath(cluster, NODE, path, false);
  await letTimePass(world, 3);
  expect(await alerts()).toEqual([`critical san/${NODE}/cut-off`]);

  for (const path of [0, 1] as const) setSanPath(cluster, NODE, path, true);
  await letTimePass(world, 1);
  expect(await alerts()).toEqual(left);
});

test('a share that is exported read-only pages, and its containers are named once a restart helps', async () => {
  const { world, cluster, alerts } = await openSite('nfs');
  setExport(cluster, STORAGE, 'ok');
  await letTimePass(world, 4, 2);
  setExport(cluster, STORAGE, 'read-only');
  await letTimePass(world, 4);
  expect(await alerts()).toEqual([`critical storage/share/${STORAGE}/disks`]);
  await world.alice.reads('READ-ONLY', 'Restart no guest');

  setExport(cluster, STORAGE, 'ok');
  await letTimePass(world, 1);
  expect(await alerts()).toEqual([`error space/read-only/${STORAGE}`]);
  for (const guest of cluster.state.guests.values()) if (guest.running) guest.startedAt = world.tasks.now();
  await letTimePass(world, 2);
  expect(await alerts()).toEqual([]);
});
