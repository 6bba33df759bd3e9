import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/index.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { sitePolicy } from '../../site-policy.ts';

let world: World;

const configOf = (vmid: number) => world.guest(vmid)!.config;

async function confirmed(line: string, plan: string): Promise<void> {
  await world.oscar.says(line);
  await world.oscar.runsIt(plan);
  await world.becomes('done');
}

async function approved(line: string, ...plan: [string, ...string[]]): Promise<void> {
  await world.oscar.says(line);
  await world.nina.seesRequest(...plan);
  await world.nina.clicks('Approve', plan[0]);
  await world.becomes('done');
}

test.each(['8.4', '9.2', '9.3'] as const)(
  'on %s ballooning goes off on three VMs, which is not green while they need a restart',
  async (pve) => {
    const spec = demoWorld(pve);
    const guests = [
      ...spec.guests!,
      { vmid: 202, kind: 'qemu', node: 'ovh1', name: 'builder', running: false } as const,
    ];
    world = await openTestWorld({ pve, simulator: { world: { ...spec, guests } } });
    await confirmed('set 200,201,202 balloon:off', '→ off');
    expect(await world.oscar.reads('Restart needed')).not.toMatch(/^✅/);
    expect([world.guest(200)?.pending, world.guest(201)?.pending, configOf(202)]).toMatchObject(
      Array(3).fill({ balloon: 0 }),
    );
    await world.oscar.says('qm set 200 --balloon 0');
    await world.oscar.reads('wait for its next start', 'vm reboot');
  },
);

test('a higher balloon minimum needs the memory first, and may then count on it', async () => {
  world = await openTestWorld();
  Object.assign(configOf(200), { memory: 2048, balloon: 1024 });
  await world.oscar.says('qm set 200 --memory 8192 --balloon 4096');
  await world.oscar.reads('vm resize vmid:200 memory:8192', 'set vmid:200 balloon:4096');
  await world.oscar.says('set 200 balloon:4G');
  await world.oscar.reads('4 GiB is more than the VM’s 2 GiB');
  await confirmed('resize 200 memory:8G', '8 GiB');
  await confirmed('set 200 balloon:4G', '1024 MiB minimum → 4096 MiB');
  expect([configOf(200).balloon, world.guest(200)?.pending]).toEqual([4096, { memory: 8192 }]);
});

test('a container moves to another VLAN after an approval, and keeps the rest of its card', async () => {
  world = await openTestWorld();
  const before = String(configOf(110).net0).split(',');
  await approved('pct set 110 --net0 name=eth0,bridge=VMBR0,tag=20', 'VLAN tag of net0: none → 20', 'another network');
  expect(String(configOf(110).net0).split(',').sort()).toEqual([...before, 'tag=20'].sort());
  await approved('set 110 vlan:30 address:10.30.0.5/24 gateway:10.30.0.1', '20 → 30', '10.30.0.5');
  expect([configOf(110).net0, world.writes().length]).toEqual([expect.stringMatching(/ip=10.30.0.5\/24.*tag=30/), 2]);
});

test('a running guest that joins a VLAN in which its address is taken is warned of', async () => {
  world = await openTestWorld();
  Object.assign(configOf(120), { onboot: 0, net1: 'name=eth1,bridge=vmbr0,ip=10.9.0.1/24,tag=8' });
  Object.assign(configOf(117), { net1: 'name=eth1,bridge=vmbr0,ip=10.9.0.1/24,tag=9' });
  await world.oscar.says('set 120 card:net1 vlan:9');
  expect(await world.nina.seesRequest('net1: 8 → 9')).toMatch(/Address conflict.*117/);
});

test('a VM keeps the flags of its CPU, and gets its address from cloud-init', async () => {
  world = await openTestWorld();
  Object.assign(configOf(200), { cpu: 'cputype=kvm64,flags=+aes', ide2: 'local-zfs:vm-200-cloudinit,media=cdrom' });
  await approved('set 200 cpu:X86-64-V2-aes address:10.1.0.240', 'CPU type', 'new SSH host keys');
  await world.oscar.reads('Restart needed', 'old address', 'guest: CPU type');
  expect(world.guest(200)).toMatchObject({
    pending: { cpu: 'x86-64-v2-AES,flags=+aes' },
    config: { ipconfig0: 'ip=10.1.0.240/24,gw=10.1.0.1' },
  });
});

test('when a later step fails, applied and pending settings are both undone', async () => {
  world = await openTestWorld();
  const before = { ...configOf(117) };
  world.simulator.failNext({ method: 'PUT', path: '/pools' }, { status: 500, reason: 'update pools failed: no' });
  await world.alice.says('set 117 startup:3 cpulimit:2 nameserver:192.0.2.53 rate:10 pool:none');
  await world.oscar.clicks('Approve');
  await world.becomes('failed');
  expect([configOf(117), world.guest(117)?.pending, world.writes().length]).toEqual([before, undefined, 5]);
});

test('a pending setting can be taken back without a restart', async () => {
  world = await openTestWorld();
  await approved('set 110 nameserver:192.0.2.53', '→ 192.0.2.53');
  await approved('set 110 nameserver:default', '192.0.2.53 (pending) →');
  await confirmed('set 200 numa:yes', 'no → yes');
  await confirmed('set 200 numa:no', 'yes (pending) → no');
  await world.oscar.reads('Changed: NUMA');
  expect([world.guest(110)?.pending, world.guest(200)?.pending]).toEqual([undefined, undefined]);
});

test('a quota on cores counts sockets', async () => {
  const rule = `// At most 8 cores.
    @id("site.cores") forbid (principal, action in Action::"changes", resource)
    when { context.cores > 8 };`;
  world = await openTestWorld({ config: sitePolicy(rule) });
  configOf(200).cores = 4;
  await world.oscar.says('set 200 sockets:3');
  await world.oscar.seesRefusal();
  await confirmed('set 200 sockets:2', '1 → 2');
  expect(world.guest(200)?.pending).toEqual({ sockets: 2 });
});

test('what cannot work is refused with its cause before anybody is asked', async () => {
  world = await openTestWorld();
  Object.assign(configOf(201), { hotplug: 'memory', numa: 1 });
  const refusals = {
    'set 110 balloon:0': 'only for VMs',
    'set 110 tag:20': 'vlan: for a VLAN tag, or tags:',
    'set 200 bios:ovmf': 'the VM → Hardware',
    'qm set 200 --balloon 0 --cipassword hunter2': 'never changed from chat',
    'set 200 cpu:pentium9': 'no CPU type pentium9',
    'set 200 startup:1': 'Sys.Modify',
    'set 200 sockets:64': 'fewer sockets',
    'set 201 numa:no': 'needs NUMA',
    'set 200 numa:no': 'has these settings already',
    'set 115 bridge:vmbr9': 'no bridge vmbr9',
    'set 110 card:net3 vlan:2': 'no network card net3',
    'qm set 200 --net0 e1000,bridge=vmbr0,tag=2': 'does not have "e1000"',
    'set 200 address:10.1.0.240': 'no cloud-init drive',
  };
  for (const [line, cause] of Object.entries(refusals)) {
    await world.oscar.says(line);
    await world.oscar.reads(cause);
  }
  expect(await world.store.requests({ limit: 1 })).toEqual([]);
  expect(JSON.stringify([world.oscar.sees(), world.logged])).not.toContain('hunter2');
});
