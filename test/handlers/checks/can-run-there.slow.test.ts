import { afterAll, beforeAll, beforeEach, test } from 'vitest';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

/** The same questions as beside this file, through the API of the simulator and with the rights of a released token. */

let world: World;
beforeAll(async () => {
  world = await openWorld({ ssh: true });
});
beforeEach(() => world.settled());
afterAll(() => world.close());

const state = () => world.simulator.world.state;
const config = (vmid: number, more: Record<string, string>) => Object.assign(world.guest(vmid)!.config, more);

test('a guest on a vnet moves within its zone, which takes no right, but is not restored without SDN.Use', async () => {
  state().vnets.set('vnet1', { id: 'vnet1', zone: 'z1', nodes: ['ovh1', 'ovh3'] });
  config(102, { net1: 'name=eth1,bridge=vnet1,type=veth' });
  await world.oscar.says('ct migrate 102 ovh2');
  await world.oscar.reads('CT 102 off-query was not moved', 'ovh2 has no bridge vnet1');
  await world.oscar.says('ct migrate 102');
  await world.nina.clicks('Approve', 'CT 102');
  await world.oscar.reads('Moved: 102 off-query runs on ovh3');

  await world.oscar.says('backup run 102');
  await world.oscar.runsIt();
  await world.becomes('done', 'backup run');
  await world.oscar.says('ct restore 102');
  await world.oscar.reads('lacks SDN.Use on /sdn/zones/z1/vnet1', 'pveum acl modify /sdn/zones/z1/vnet1');
});

test('what is pending does not count for a running VM, nor for a backup', async () => {
  config(110, { mp0: 'local-zfs:subvol-110-disk-1,mp=/srv/photos,size=2G' });
  world.guest(110)!.pending = { mp0: 'local-zfs:subvol-110-disk-1,mp=/srv/photos,backup=1,size=2G' };
  await world.oscar.says('backup list vmid:110');
  await world.oscar.reads('Not backed up: mp0 /srv/photos');

  config(201, { hostpci0: 'mapping=gpu' });
  world.guest(201)!.pending = { hostpci0: null };
  await world.oscar.says('vm migrate 201 ovh2');
  await world.oscar.reads('VM 201 docker-prod was not moved', 'With hostpci0 the VM cannot move while it runs');
});

test('a VM with a mapped device is shut down by a drain, unless its mapping can move alive', async () => {
  const mapping = { id: 'igpu', nodes: ['ovh3', 'ovh4'], live: false };
  state().mappings.set('igpu', mapping);
  config(200, { hostpci0: 'mapping=igpu,pcie=1' });
  await world.alice.says('node drain ovh4');
  await world.alice.reads('ovh4 was not drained', 'cannot move while it runs', 'down:yes');
  await world.alice.says('node drain ovh4 down:yes');
  await world.alice.reads('drain node ovh4', 'These guests will be offline until the node returns: 200 docker-staging');
  await world.alice.cancels('drain node ovh4');

  mapping.live = true;
  await world.alice.says('vm migrate 200');
  await world.nina.clicks('Approve', 'move VM 200');
  await world.alice.reads('Moved: 200 docker-staging runs on ovh3');
});

test('the raw lines of a container are read through the API, and from another node when its own is off', async () => {
  config(104, { lxc: 'lxc.environment: TOKEN=secret\nlxc.mount.entry: /srv/dumps dumps none bind' });
  await world.oscar.says('ct migrate 104');
  await world.oscar.reads('move CT 104', 'The container uses /srv/dumps of ovh2');
  await world.oscar.cancels('move CT 104');
  await world.simulator.unplug('ovh2');
  await world.oscar.says('ct recover 104 seen:"power is off in the panel"');
  await world.oscar.reads('instead of ovh2', 'The container uses /srv/dumps of ovh2');
});
