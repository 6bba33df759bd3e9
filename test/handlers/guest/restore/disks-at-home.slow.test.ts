import { expect, test } from 'vitest';
import { keepConfig } from '../../../../adapters/simulator/node-program/set-aside.ts';
import { openSpareWorld, type SpareWorld } from '../../../support/fakes/spare-world.ts';

/** VM 102 has a disk that no backup holds. Resolves its line. */
async function addDataDisk(world: SpareWorld): Promise<string> {
  await world.asRoot('prod', 'POST', '/nodes/virt1/qemu/102/config', { scsi1: 'local-zfs:100,backup=0' });
  return String(world.guest('prod', 102)?.config['scsi1']);
}

async function done(world: SpareWorld, asked: Parameters<SpareWorld['carriesOut']>[0]): Promise<string> {
  const { request, text } = await world.carriesOut(asked);
  expect(request?.state, text).toBe('done');
  await world.passes(2);
  return text;
}

test('after a clean move a VM gets its data disk back, the spare’s disks are named, and no card speaks of a loss', async () => {
  const world = await openSpareWorld({ pve: '9.3' });
  const line = await addDataDisk(world);
  await done(world, 'shutdown 102 backup:yes aside:yes cluster:prod');
  await done(world, await world.presses('Restore and start 102 there'));
  // A pending setting makes the way home take a second request, which makes no backup.
  await world.asRoot('spare', 'PUT', '/nodes/virt2/qemu/102/config', { cores: 7 });
  await done(world, 'shutdown 102 backup:yes aside:yes cluster:spare');
  await done(world, await world.presses('Finish setting aside'));

  const { messages } = await world.hears(async () => {
    const plan = await world.types('restore 102 overwrite:yes start:yes cluster:prod');
    expect(plan.text).toMatch(/scsi1 \(local-zfs:vm-102-disk-1\).*Data on scsi1: .* ago/s);
    // Its job prunes the backups of the move as it prunes any, so nothing has to be typed.
    expect(plan.text).toMatch(/^(?!.*(another cluster|by typing)).*Expire as usual/s);
    expect(await done(world, plan)).toMatch(/other cluster, which keeps them: \S+vm-102-disk-0/);
    await world.types('storage space node:virt2 storage:local-zfs cluster:spare');
  });
  expect(world.guest('prod', 102)).toMatchObject({ running: true, config: { scsi1: line } });
  const said = messages.map(({ text }) => text).join('\n');
  expect(said).toContain('virt1 keeps the old disks of 102');
  expect(said).not.toMatch(/outage|lost|what it wrote|only copy/);

  expect((await world.types('recover 102 target:virt1 cluster:prod')).text).toMatch(/as root on virt1.*102.conf.kept/s);
}, 240_000);

test('where no node tells how the disk was attached, the VM stays off until the button attaches it', async () => {
  const world = await openSpareWorld();
  const [volid = ''] = (await addDataDisk(world)).split(',');
  const config = world.prod.nodeProgram('virt1').config!;
  config.verbs = config.verbs.filter((verb) => !verb.startsWith('guest.'));
  await done(world, 'shutdown 102 backup:yes aside:yes cluster:prod');
  keepConfig(world.prod.world, world.guest('prod', 102)!);
  await world.passes(3);
  expect((await world.types('start 102')).text).toMatch(/exists in no cluster.*restore vmid:102 .*cluster:spare/s);
  await done(world, await world.presses('Restore and start 102 there'));
  await done(world, 'shutdown 102 backup:yes aside:yes cluster:spare');

  const plan = await world.types('restore 102 overwrite:yes start:yes cluster:prod');
  expect(plan.text).toMatch(/^(?!.*may be newer).*stays off, since it lacks \S+vm-102-disk-1.* ago/s);
  await done(world, plan);
  expect(world.guest('prod', 102)).toMatchObject({ running: false, config: { onboot: 0 } });
  await done(world, await world.presses('Attach vm-102-disk-1'));
  expect(world.guest('prod', 102)?.config['scsi1']).toMatch(new RegExp(`^${volid},.*backup=0`));
}, 240_000);

test('if the spare dies, the recovery at home says that such a VM stays off, and has the button', async () => {
  const world = await openSpareWorld();
  await addDataDisk(world);
  const config = world.prod.nodeProgram('virt1').config!;
  config.verbs = config.verbs.filter((verb) => !verb.startsWith('guest.'));
  await done(world, 'shutdown 102 backup:yes aside:yes cluster:prod');
  keepConfig(world.prod.world, world.guest('prod', 102)!);
  await done(world, await world.presses('Restore and start 102 there'));
  await done(world, 'backup run 102 cluster:spare');
  await world.dies('spare');

  const result = await done(world, 'recover virt2 cluster:prod seen:"its power supply is dead"');
  expect(world.guest('prod', 102)?.running).toBe(false);
  expect(result).toMatch(/102 frontal stays DOWN.*lacks \S+vm-102-disk-1.*Next: attach it/s);
  await done(world, await world.presses('Attach vm-102-disk-1'));
  expect(world.guest('prod', 102)?.config['scsi1']).toContain('vm-102-disk-1');
}, 240_000);
