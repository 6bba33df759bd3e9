import { expect, test } from 'vitest';
import { SITE_WORLDS } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import type { GuestSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { HOUR, toSeconds } from '../../../../src/core/basics/time-units.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { behaveAsReleased } from '../../../support/released-program.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { endOfRun, losePve2, openPair, runningOn, SAW, starts, vm } from './failed-node.ts';

const card = (vmid: number) => `name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:${vmid - 90},ip=192.168.1.${vmid - 50}/24`;
const ct = (vmid: number, more: Partial<GuestSpec> = {}) =>
  vm(vmid, { kind: 'lxc', onboot: true, ...more, config: { net0: card(vmid), ...more.config } });

const backUp = (world: World, vmid: number, hoursAgo: number) =>
  world.simulator.backups.add(vmid, {
    storage: 'backups',
    at: Math.floor(toSeconds(world.clock.now())) - hoursAgo * HOUR,
  });

/** 101 has a replica, and the others have a backup that is five hours old. Then pve2 dies. */
async function loseNodeWith(guests: GuestSpec[], options: WorldOptions = {}, before?: (world: World) => void) {
  const { storages } = SITE_WORLDS['two-nodes']();
  const replication = guests.some(({ vmid }) => vmid === 101) ? [{ id: '101-0', target: 'pve1', schedule: '*/1' }] : [];
  const world = await openPair(guests, options, { replication, storages });
  for (const { vmid } of guests) if (vmid !== 101) backUp(world, vmid, 5);
  before?.(world);
  return losePve2(world);
}

function withPolicy(rule: string): WorldOptions {
  const { folder: directory, put } = openTempFolder();
  put('site.cedar', `@id("site.rule") ${rule}`);
  return { config: { policy: { directory } } };
}

async function approve(world: World, line: string): Promise<void> {
  await world.oscar.says(line);
  await world.nina.clicks('Approve');
}

const restores = (world: World) => world.writes().filter((call) => /^POST \/nodes\/\w+\/(lxc|qemu)$/.test(call));

test('an operator gets each guest from its best source, with the name and network that it has now', async () => {
  const world = await loseNodeWith([vm(101), ct(102), vm(103), ct(104)], {}, ({ guest }) => {
    Object.assign(guest(102)!.config, {
      hostname: 'renamed',
      net0: card(102).replace('1.52/', '1.55/'),
      protection: 1,
    });
    guest(104)!.config['mp0'] = 'local-zfs:subvol-104-disk-1,mp=/data,size=8G';
  });
  await world.oscar.says(`recover pve2 ${SAW}`);
  const plan = await world.nina.reads('start or restore 3 of 4 guests', 'Only replicas and shared disks');
  expect(plan.split('\n')[1]).toMatch(
    /^Waiting for pve2 loses no data.*takes about \d+ min\. 102 renamed and 1 more go back furthest, to \w+ \d\d:\d\d\.$/,
  );
  expect(plan).toMatch(/103 guest103 on pve1: backup of .* ago, not tested/);
  expect(plan).toMatch(/104 guest104 stays down.*104 guest104: Restored, it would lack mp0 \/data.*recover it alone/s);
  const actions = (await world.request()).plan.guests?.flatMap((guest) =>
    guest.actions.map(({ action }) => `${guest.vmid} ${action}`),
  );
  expect(actions?.filter((action) => /restore|destroy/.test(action)).sort()).toEqual([
    '102 ct.restore',
    '103 vm.restore',
  ]);

  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(starts(world)[0]).toBe(101);
  expect(runningOn(world, 'pve1').sort()).toEqual([101, 102, 103]);
  expect(world.guest(102)?.config).toMatchObject({ hostname: 'renamed', protection: 1 });
  expect(world.guest(102)?.config['net0']).toMatch(/00:00:12.*ip=192.168.1.55/);

  await approve(world, `recover 104 ${SAW}`);
  expect(await endOfRun(world)).toBe('done');
  await world.oscar.reads('NOT started: CT 104 guest104 is restored on pve1', 'mp0 /data');
  expect(world.guest(104)).toMatchObject({ node: 'pve1', running: false });
});

test('the alert offers the recovery where no guest has a replica', async () => {
  const world = await loseNodeWith([ct(102), vm(103)]);
  await world.oscar.fills('Start guests of pve2 elsewhere…', { seen: 'its lights are dark' });
  await world.nina.reads('restore 2 guests');
});

test('one button takes only the replicas', async () => {
  const world = await loseNodeWith([vm(101), ct(102)]);
  await world.oscar.says(`recover pve2 ${SAW}`);
  await world.oscar.fills('Only replicas and shared disks', { seen: 'it is still dark' });
  await world.nina.reads('start VM 101 guest101 on pve1', 'still dark');
});

test('whoever may not restore, and a node with the old program, still get the replicas', async () => {
  const rule = 'forbid (principal == Person::"oscar", action == Action::"ct.restore", resource);';
  const world = await loseNodeWith([vm(101), ct(102), vm(103)], withPolicy(rule), ({ simulator }) =>
    behaveAsReleased(simulator.nodeProgram('pve1')),
  );
  await world.oscar.says(`recover pve2 ${SAW}`);
  const plan = await world.nina.reads('start VM 101 guest101 on pve1');
  expect(plan).toMatch(/102 guest102: You may not restore it/);
  expect(plan).toMatch(/103 guest103: .*too old.*bascule node update/);
});

test('a backup that is gone after the approval costs only its guest, also where policies read labels', async () => {
  const rule =
    'forbid (principal, action == Action::"ct.destroy", resource is Guest) when { resource.tags.contains("keep") };';
  const world = await loseNodeWith([vm(101), ct(102, { tags: 'keep' }), ct(103)], withPolicy(rule), ({ guest }) => {
    delete guest(102)!.config['tags'];
  });
  await world.oscar.says(`recover pve2 ${SAW}`);
  await world.nina.reads('start or restore 3 guests', 'gets the tag keep');
  const { volumes } = world.simulator.world;
  volumes.splice(
    volumes.findIndex(({ content, vmid }) => content === 'backup' && vmid === 103),
    1,
  );
  await world.alice.clicks('Approve');
  expect(await endOfRun(world)).toBe('failed');
  expect(runningOn(world, 'pve1').sort()).toEqual([101, 102]);
  expect(world.guest(103)?.node).toBe('pve2');
  await world.oscar.reads('2 guests of pve2 run, 103 guest103 is DOWN', '✗ 103', 'belongs to pve2 as before');
});

test('a backup storage that falls silent neither holds up the replicas nor voids their approval', async () => {
  const world = await loseNodeWith([vm(101), ct(102)]);
  await world.oscar.says(`recover pve2 ${SAW}`);
  await world.nina.reads('start or restore 2 guests');
  const { id } = await world.request();
  world.simulator.onRequest({ path: '/storage/backups/', times: 999 }, { kind: 'hang' });
  await world.nina.clicks('Approve');
  await expect.poll(() => starts(world), { timeout: 15_000 }).toEqual([101]);
  expect((await world.request()).id).toBe(id);
});

test('the approval of a replica restores nothing if that replica turns out to lack a disk', async () => {
  const world = await loseNodeWith([vm(101)], {}, (opened) => backUp(opened, 101, 5));
  await world.oscar.says(`recover 101 ${SAW}`);
  await world.nina.reads('replicated at');
  world.guest(101)!.config['scsi1'] = 'local-zfs:vm-101-disk-1,size=8G';
  backUp(world, 101, 0);
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).not.toBe('done');
  expect([restores(world), world.guest(101)?.node]).toEqual([[], 'pve2']);
});

test('a failed restore is undone by the swap, and its card offers the backup before it', async () => {
  const world = await loseNodeWith([vm(102, { pool: 'prod' })], {}, (opened) => {
    opened.simulator.backups.damage(opened.simulator.backups.of(102)[0]!.volid);
    backUp(opened, 102, 29);
  });
  await approve(world, `recover 102 ${SAW}`);
  expect(await endOfRun(world)).toBe('failed');
  expect(await world.oscar.reads('Restore FAILED: 102 guest102', 'belongs to pve2 as before')).not.toContain('destroy');
  expect(world.guest(102)?.node).toBe('pve2');
  // Proxmox now lists the restore's blank guest, as stopped and without its name.
  await letTimePass(world, 2);
  await world.oscar.says(`recover pve2 ${SAW}`);
  await expect.poll(async () => (await world.request()).state).toBe('waiting');
  expect((await world.request()).plan.title).toContain('VM 102 guest102');
  await world.oscar.cancels();
  await world.becomes('withdrawn');
  await world.oscar.fills('Older backup of 102', { seen: 'it is still dark' });
  await world.nina.reads('1 d 5 h ago');
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(runningOn(world, 'pve1')).toEqual([102]);
});

test.each([
  ['the address of the guest begins to answer', '192.168.1.52 still answers'],
  ['somebody stops the run', 'Stopped'],
])('if %s during the restore, the guest is not started, and is given back', async (what, why) => {
  const world = await loseNodeWith([ct(102)]);
  world.simulator.onTask({ type: 'vzrestore' }, { slowMs: 60_000, stage: 'unpacking' });
  await approve(world, `recover 102 ${SAW}`);
  await expect.poll(() => restores(world), { timeout: 30_000 }).toHaveLength(1);
  if (what.includes('address')) world.simulator.nodeProgram('pve1').answering.add('192.168.1.52');
  else await world.oscar.says(`run cancel id:${(await world.request()).id}`);
  expect(await endOfRun(world)).toBe('failed');
  expect([starts(world), world.guest(102)?.node]).toEqual([[], 'pve2']);
  await world.oscar.reads(why, 'belongs to pve2 as before');
});

test('if the node returns while the bot is away for hours, a restored guest goes back to its own disks', async () => {
  const world = await loseNodeWith([ct(102)]);
  world.simulator.onTask({ type: 'vzrestore' }, { slowMs: 60_000, stage: 'unpacking' });
  await approve(world, `recover 102 ${SAW}`);
  await expect.poll(() => restores(world), { timeout: 30_000 }).toHaveLength(1);
  await world.restart(async () => {
    for (const clock of [world.tasks, world.clock]) clock.passes(3 * 3_600_000);
    await world.simulator.plug('pve2');
  });
  expect(await endOfRun(world)).toBe('failed');
  expect(runningOn(world, 'pve2')).toEqual([102]);
  await world.oscar.reads('runs on pve2 again, from its own disks');
});

test('without SSH, the card gives the line for root and then the restore', async () => {
  const world = await loseNodeWith([vm(101), ct(102), vm(103)], { ssh: false });
  await world.alice.says('recover pve2');
  const refusal = await world.alice.reads(
    'NOT POSSIBLE here',
    'pve2/lxc/102 pve2/qemu-server/103',
    'For the other guests',
  );
  expect(refusal).toMatch(/restore \S*102,103 overwrite:yes start:yes/);
  expect(refusal).toContain("! pvecm nodes | grep ' pve2$' &&");
});
