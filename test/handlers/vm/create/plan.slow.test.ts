import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/index.ts';
import { create, openWithVmSources } from './vm-world.ts';

test('a new VM gets the network, tags and replica of new containers', async () => {
  const world = await openWithVmSources({ ct: { tags: ['new'] } });
  await create(world, 'vm create builder ovh1');
  expect(world.guest(202)?.config).toMatchObject({ ipconfig0: 'ip=10.1.0.202/24,gw=10.1.0.1', tags: 'new' });
  expect(world.simulator.world.state.jobs.get('202-0')?.target).toBe('ovh3');
});

test('vm create refuses what cannot work before anything is sent', async () => {
  const world = await openWithVmSources({ change: (spec) => ({ ...spec, roles: demoWorld().roles }) });
  const refusals = {
    'vm create a ovh1': ['lacks VM.Config.HWType on /vms/202 and Sys.AccessNetwork on /nodes/ovh1', 'pveum role add'],
    'vm create b image:windows': ['no image or template windows', 'image:debian-13, image:docker'],
    'vm create c image:docker disk:5': ['has 10 GiB', 'disk:10'],
    'vm create d ovh1 image:docker': ['only on shared storages', 'node:ovh4'],
    'vm create e image:docker address:10.1.0.103': ['10.1.0.103 is taken'],
    'vm create f image:docker memory:900G': ['f was not created', 'memory'],
    'vm create g image:docker vmid:150': ['from 200 to 249', 'house.vm.range'],
    'vm create j template:9000 disk:5': ['j was not created', 'template docker has 10 GiB'],
    'vm create k template:VM 9000 disk:5': ['k was not created', 'template docker has 10 GiB'],
    'vm create l template:200': ['VM 200 docker-staging is not a VM template', 'image:docker'],
    'vm create m template:local:vztmpl/debian-12-standard_12.7-1_amd64.tar.zst': ['a template for containers'],
    'vm create h person:@nina': ['not linked to a GitHub login'],
  };
  for (const [line, parts] of Object.entries(refusals)) {
    await world.oscar.says(line);
    await world.oscar.reads(...parts);
  }
  world.guest(9000)!.config['name'] = 'Golden';
  await world.oscar.says('vm create n template:golden disk:5');
  await world.oscar.reads('n was not created', 'template docker has 10 GiB');
  world.guest(9000)!.config['cicustom'] = 'user=local:snippets/user.yaml';
  await world.oscar.says('vm create i image:docker');
  await world.oscar.reads('from template 9000', 'cicustom');
  expect(world.writes()).toEqual([]);
});

test('a token without the right to cloud-init works until the node is updated, and is then refused with the remedy', async () => {
  const world = await openWithVmSources({ pve: '9.2' });
  const cluster = world.simulator.world;
  const role = cluster.state.roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((privilege) => privilege !== 'VM.Config.Cloudinit');
  cluster.asRecorded = true;
  expect((await create(world, 'vm create builder image:docker start:no replicate:no')).state).toBe('done');

  cluster.asRecorded = false;
  for (const [line, title] of [
    ['vm create second image:docker', 'second'],
    ['clone 9000 third', 'docker-template'],
    ['set 202 address:10.1.0.77', 'builder'],
  ] as const) {
    await world.oscar.says(line);
    await world.oscar.reads(title, 'token lacks VM.Config.Cloudinit', 'pveum acl modify /vms ');
  }
  expect(await world.store.requests({ limit: 10 })).toHaveLength(1);
});
