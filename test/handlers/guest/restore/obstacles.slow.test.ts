import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { agree, overwrite } from './overwrite-world.ts';

/** Each story follows a way that a refusal or a result names, until the guest is restored. */

async function withBackup(vmid: number, options: WorldOptions = {}, storage = 'backups'): Promise<World> {
  const world = await openTestWorld(options);
  // The safety backup of an encrypted guest would go to no other storage.
  const kept = world.simulator.world.state.storages.get(storage)!;
  kept.place &&= { ...kept.place, 'encryption-key': '' };
  world.simulator.backups.add(vmid, { storage });
  return world;
}

async function isRefused(world: World, vmid: number, ...words: string[]): Promise<void> {
  await world.alice.says(`restore ${vmid} overwrite:yes`);
  await world.alice.reads('was not restored', ...words);
}

describe('a backup on a Backup Server that nobody has read', () => {
  async function withoutSpareStorage(): Promise<World> {
    const world = await withBackup(200, { backupServer: true }, 'pbs');
    world.simulator.world.state.storages.get('backups')!.total = 3000 * GIB;
    await isRefused(world, 200, 'no verification or test', 'less than a fifth of backups', 'root disk');
    return world;
  }

  test('is restored after a safety backup elsewhere, which brings the VM back if a chunk is corrupt', async () => {
    const world = await withBackup(200, { backupServer: true }, 'pbs');
    const { backups } = world.simulator;
    backups.damage(backups.of(200)[0]!.volid, { chunk: 'corrupt' });
    await world.alice.says('restore 200 overwrite:yes');
    await world.alice.confirms('200');
    await world.oscar.clicks('Approve', 'is first backed up to backups');
    await world.alice.clicks('Restore the safety backup');
    await agree(world, 'vm restore');
    expect(world.guest(200)!.config['scsi0']).toBeDefined();
  });

  test('is restored once it has passed a test', async () => {
    const world = await withoutSpareStorage();
    await world.alice.clicks('Test backup first');
    await agree(world, 'backup test');
    await world.alice.clicks('Restore over the original');
    await agree(world, 'vm restore');
    expect(world.simulator.backups.of(200).map(({ storage }) => storage)).toEqual(['pbs', 'pbs']);
  });

  test('names only its verification where neither a test nor a copy fits', async () => {
    const world = await withBackup(200, { backupServer: true }, 'pbs');
    world.simulator.world.state.storages.get('backups')!.total = 3000 * GIB;
    for (const { id } of world.simulator.world.storagesOf('ovh4').filter(({ type }) => type === 'zfspool'))
      world.simulator.fillStorage('ovh4', id, GIB);
    await world.alice.says('restore 200 overwrite:yes');
    const card = await world.alice.reads('was not restored', 'Next: verify the backup on the Backup Server');
    expect(card).not.toMatch(/backup test|copy|\[Test/);
  });

  test('is restored as a copy, and then also over the VM', async () => {
    const world = await withoutSpareStorage();
    await world.alice.clicks('Restore as a copy');
    await agree(world, 'vm restore');
    await overwrite(world, 200);
  });

  test('is restored once the server has verified it', async () => {
    const world = await withoutSpareStorage();
    world.backupServer.jobs.add({ kind: 'verify', id: 'once' });
    world.backupServer.jobs.run('once');
    await overwrite(world, 200);
  });
});

test('a container gets the files of its backup, and its excluded folder is saved once the line is gone', async () => {
  const world = await withBackup(120, { ssh: true });
  const { simulator } = world;
  world.guest(120)!.running = false;
  const [nightly] = simulator.backups.of(120);
  const orders = () => `${simulator.files(120)}/var/lib/docker/orders`;
  simulator.world.node('ovh4').excludedPaths = ['/var/lib/docker'];
  await overwrite(world, 120);
  expect(existsSync(`${simulator.files(120)}/etc/hostname`)).toBe(true);

  mkdirSync(`${simulator.files(120)}/var/lib/docker`, { recursive: true });
  writeFileSync(orders(), 'the only copy');
  await isRefused(world, 120, 'exclude-path: /var/lib/docker', '/etc/vzdump.conf on ovh4');
  simulator.world.node('ovh4').excludedPaths = undefined;
  await overwrite(world, 120, `from:${nightly!.volid}`);
  expect(existsSync(orders())).toBe(false);
  await overwrite(world, 120, `from:${simulator.backups.of(120).at(-1)!.volid}`);
  expect(readFileSync(orders(), 'utf8')).toBe('the only copy');
});

test('one refusal names both protection and HA, and nothing else is in the way after them', async () => {
  const world = await withBackup(103, { ssh: true });
  await isRefused(world, 103, 'ct unprotect vmid:103', 'ha set vmid:103 state:stopped');
  await world.alice.says('ct unprotect vmid:103');
  await agree(world, 'ct unprotect');
  await world.alice.says('ha set vmid:103 state:stopped');
  await agree(world, 'ha set');
  await expect.poll(() => world.guest(103)!.running).toBe(false);
  await overwrite(world, 103);
});

test('a storage without room for one more protected backup takes it once another is unprotected', async () => {
  const world = await withBackup(120);
  const storage = world.simulator.world.state.storages.get('backups')!;
  storage.place = { ...storage.place, 'max-protected-backups': '1' };
  const old = Object.assign(world.simulator.backups.of(120)[0]!, { protected: true });
  await isRefused(world, 120, 'allows only 1 protected backup');
  old.protected = false;
  await overwrite(world, 120);
});

test('a VM whose backup names a deleted ISO image is restored, and starts once the CD is out', async () => {
  const world = await openTestWorld();
  const { simulator } = world;
  const image = 'local:iso/debian-13.1.0-amd64-netinst.iso';
  world.guest(200)!.config['ide2'] = `${image},media=cdrom`;
  simulator.backups.add(200, { storage: 'backups' });
  world.guest(200)!.config['ide2'] = 'none,media=cdrom';
  simulator.dropTemplate(image);
  await world.alice.says('vm restore 200 overwrite:yes');
  await world.alice.reads('replace VM 200', image, 'The guest will stay stopped');
  await agree(world, 'vm restore');
  await world.alice.clicks('Take the CD out');
  await agree(world, 'set');
  await world.alice.says('vm start 200');
  await agree(world, 'vm start');
  expect(world.guest(200)!.running).toBe(true);
});

test('a container whose disk is lost comes back once what is left of it is destroyed', async () => {
  const world = await withBackup(115);
  world.simulator.world.dropVolume('local-zfs:subvol-115-disk-0');
  await isRefused(world, 115, 'is lost', 'ct destroy vmid:115');
  await world.alice.says('ct destroy vmid:115');
  await agree(world, 'ct destroy');
  await overwrite(world, 115);
  expect(existsSync(`${world.simulator.files(115)}/etc/hostname`)).toBe(true);
});

test('a container whose disk is lost comes back at once on another storage', async () => {
  const world = await withBackup(115);
  const { storages } = world.simulator.world.state;
  storages.set('tank', { ...storages.get('local-zfs')!, id: 'tank' });
  world.simulator.world.dropVolume('local-zfs:subvol-115-disk-0');
  await isRefused(world, 115, 'is lost', 'choose another storage:');
  await overwrite(world, 115, 'storage:tank');
  expect(world.guest(115)!.config.rootfs).toMatch(/^tank:/);
  expect(existsSync(`${world.simulator.files(115)}/etc/hostname`)).toBe(true);
});

test('after a second overwrite before replication has run, the result’s button renews it', async () => {
  const world = await withBackup(104, { simulator: { speed: 1000 } });
  const { simulator } = world;
  simulator.replicationRound();
  world.guest(104)!.running = false;
  const unprotect = () => delete world.guest(104)!.config.protection;
  unprotect();
  await overwrite(world, 104);
  expect(await world.alice.reads('Restored: 104')).not.toContain('renewed');
  unprotect();
  await overwrite(world, 104);
  await world.alice.clicks('Renew replication 104-0');
  await world.nina.clicks('Approve', 'renew replication 104-0');
  await world.slack.waitFor(() => {
    simulator.replicationRound();
    return world.alice.sees().some((card) => card.includes('Replication renewed'));
  }, 'a copy of the restored disk');
});
