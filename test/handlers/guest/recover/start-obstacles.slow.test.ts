import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { endOfRun, losePve2, openPair, runningOn, SAW, starts, vm } from './failed-node.ts';

const ide2 = 'local:iso/installer.iso,media=cdrom';

async function approve(world: World, line: string): Promise<string> {
  await world.oscar.says(line);
  await world.nina.clicks('Approve');
  return endOfRun(world);
}

test('the cards lead past a missing ISO image, bridge, device and data disk', async () => {
  const world = await openPair([
    vm(101, { config: { ide2 } }),
    vm(102, { config: { net1: 'virtio=BC:24:11:00:00:02,bridge=vmbr7' } }),
    vm(103, { config: { hostpci0: 'mapping=gpu' } }),
    vm(104),
  ]);
  const { nina, oscar } = world;
  await losePve2(world);
  world.guest(104)!.config['scsi1'] = 'local-zfs:vm-104-disk-1,size=8G';
  await oscar.says(`recover pve2 ${SAW}`);
  const plan = await nina.reads('start 3 of 4 guests');
  expect(plan).toMatch(/101 .*pve1 lacks local:iso\/installer.iso, so the CD drive is emptied/);
  expect(plan).not.toMatch(/101 .*may fail to start/);
  expect(plan).toMatch(/^102 guest102, 103 guest103: If a start fails, .* stays stopped on pve1.* is kept/m);
  await nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('failed');
  expect(runningOn(world, 'pve1')).toEqual([101]);
  expect([102, 103, 104].map((vmid) => world.guest(vmid)?.node)).toEqual(['pve1', 'pve1', 'pve2']);
  const result = await oscar.reads('1 guest of pve2 runs, 3 are DOWN', 'qm set 103 --delete hostpci0');
  expect(result).not.toContain('Retry');

  expect(await approve(world, /set vmid:102 \S+ \S+/.exec(result)![0])).toBe('done');
  await oscar.says('start 102');
  await oscar.runsIt('start VM 102');
  await endOfRun(world);
  expect(runningOn(world, 'pve1')).toEqual([101, 102]);

  const [, script] = /sed -i '(.*)' \/etc\/pve\/nodes\/pve2\/qemu-server\/104.conf/.exec(result)!;
  const { folder, put } = openTempFolder();
  put('104.conf', 'scsi0: a\nscsi1: b\nscsi10: c\n\n[old]\nscsi1: d\n');
  const edited = execFileSync('sed', [script!, join(folder, '104.conf')], { encoding: 'utf8' });
  expect(edited).toBe(readFileSync(join(folder, '104.conf'), 'utf8').replace('scsi1: b', '#scsi1: b'));
});

test('no alert calls a locked guest started or crashed, and its newer data outlasts the return of the others', async () => {
  const world = await openPair([
    vm(101, { onboot: true, config: { ide2 } }),
    vm(102, { config: { usb0: 'host=1-2' } }),
    vm(103),
  ]);
  const { oscar } = world;
  world.guest(101)!.lock = 'backup';
  await losePve2(world);
  expect(await approve(world, `recover pve2 ${SAW}`)).toBe('done');
  await oscar.reads('vm unlock vmid:101', 'qm set 101 --ide2 none,media=cdrom');
  await letTimePass(world, 4);
  await oscar.reads('101 guest101 not started yet', '101 guest101 was moved to pve1, but not seen running');
  await oscar.reads('Guest DOWN: 101', 'It was moved here after pve2 failed');
  expect(oscar.sees().join()).not.toMatch(/101 guest101 was started|has crashed/);

  await world.simulator.plug('pve2');
  await letTimePass(world, 3);
  await oscar.reads('Guest DOWN: 101', 'OLDER replica', 'pve1/qemu-server/101.conf /etc/pve/nodes/pve2/');
  await oscar.says('node return pve2');
  await oscar.reads('type on pve1: qm shutdown 102 && qm migrate 102 pve2 --force 1');
  const { steps } = (await world.request()).plan;
  expect(steps.filter(({ name }) => name.includes('101'))).toEqual([]);
});

test('the others start beside a slow start, and its guest alone is given back when it fails after a restart', async () => {
  const first = vm(101, { startFails: true, config: { startup: 'order=1' } });
  const world = await losePve2(await openPair([first, vm(102), vm(103)]));
  const { oscar, simulator } = world;
  simulator.onTask({ type: 'qmstart', id: '101' }, { hang: true });
  await oscar.says(`recover pve2 ${SAW}`);
  await world.nina.clicks('Approve');
  await expect.poll(() => starts(world), { timeout: 30_000 }).toEqual([101]);
  for (const clock of [world.tasks, world.clock]) clock.passes(31_000);
  await oscar.reads('Now: 101 guest101', 'Done: 102 guest102, 103 guest103');
  await world.restart();
  simulator.faults.mendTasks();
  expect(await endOfRun(world)).toBe('failed');
  expect(starts(world).sort()).toEqual([101, 102, 103]);
  expect(runningOn(world, 'pve1')).toEqual([102, 103]);
  expect(world.guest(101)?.node).toBe('pve2');
  await oscar.reads(
    '2 guests of pve2 run, 101 guest101 is DOWN',
    'edit /etc/pve/nodes/pve2/qemu-server/101.conf on pve1',
  );
});
