import { expect, test } from 'vitest';
import { withVmImages } from '../../../adapters/simulator/cluster/cloud-images.ts';
import { DEMO_VM_SETTINGS, SITE_WORLDS, type WorldSpec } from '../../../adapters/simulator/index.ts';
import { losePve2, runningOn, SAW } from '../../handlers/guest/recover/failed-node.ts';
import { finishRun, letTimePass } from '../../support/fakes/small-site.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openWorldFromInit } from '../../support/fakes/world-from-init.ts';

const ISO = 'local:iso/installer.iso';

/** The VMs are on `tank` of pve2, and replicated. The only container was made for the bot, with Proxmox's defaults. */
function siteOfVms(): WorldSpec {
  const { guests = [], storages, templates = [], ...site } = SITE_WORLDS['two-nodes']();
  const vms = guests.filter(({ kind }) => kind === 'qemu').map((vm) => ({ ...vm, node: 'pve2', storage: 'tank' }));
  vms[1]!.config!['ide2'] = `${ISO},media=cdrom`;
  return withVmImages({
    ...site,
    storages: [...storages, { id: 'tank', type: 'zfspool', content: ['images', 'rootdir'] }],
    templates: [...templates, { volid: ISO, nodes: ['pve2'] }],
    guests: [...vms, ...guests.filter(({ vmid }) => vmid === 105)],
    replication: vms.map(({ vmid }) => ({ id: `${vmid}-0`, target: 'pve1', schedule: '*/10' })),
  });
}

test('with the proposals of init, a new container and a new VM survive the loss of their node', async () => {
  const { house, close } = await openWorldFromInit(siteOfVms());
  await close();
  // The admin adds a cloud image, which init cannot propose.
  const vm = { images: DEMO_VM_SETTINGS.images, keysWithoutEnd: true };
  const world = await openTestWorld({
    ssh: true,
    automations: [],
    simulator: { world: siteOfVms(), speed: 0 },
    cluster: { house: { vm } },
  });
  Object.assign(world.config.clusters['off']!.house, { ct: house.ct, rules: house.rules });
  await world.restart();
  async function does(line: string) {
    await world.oscar.says(line);
    await world.nina.clicks('Approve');
    await finishRun(world);
  }

  await does('ct create notes node:pve2');
  await does('vm create builder node:pve2');
  expect(world.guest(104)?.config['rootfs']).toMatch(/^tank:/);
  expect(world.guest(106)?.config['scsi0']).toMatch(/^tank:/);
  for (const id of ['104-0', '106-0'])
    expect(world.simulator.world.state.jobs.get(id)).toMatchObject({ target: 'pve1', schedule: '*/10' });

  await letTimePass(world, 15, 5);
  await losePve2(world);
  await does(`recover pve2 ${SAW}`);
  expect(runningOn(world, 'pve1').sort()).toEqual([100, 101, 102, 103, 104, 105, 106]);
});
