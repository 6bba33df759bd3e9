import { describe, expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openTempFolder } from '../../../support/temp-folder.ts';
import { makeBackup } from '../../backup/backups-world.ts';
import { agree, overwrite } from './overwrite-world.ts';

/** A container or VM is restored in its place, by the whole bot. */

describe('restore in place', () => {
  let world: World;

  const backups = (vmid: number) =>
    world.simulator.world.volumes.filter((volume) => volume.vmid === vmid && volume.content === 'backup');

  /** 110 metabase is stopped and has a backup from when it was called so; since then it has 9 cores. */
  async function asks(options: WorldOptions = {}, arrange: (world: World) => void = () => {}, vmid = 110) {
    world = await openTestWorld(options);
    const guest = world.guest(vmid)!;
    const noun = guest.kind === 'lxc' ? 'ct' : 'vm';
    await makeBackup(world, vmid);
    guest.running = false;
    guest.config.cores = 9;
    arrange(world);
    await world.alice.says(`${noun} restore vmid:${vmid} overwrite:yes`);
    await world.alice.confirms(String(vmid));
    await world.oscar.clicks('Approve', `replace ${noun.toUpperCase()} ${vmid}`);
  }

  test('the safety backup is made although the storage holds as many backups as it keeps', async () => {
    await asks({}, ({ simulator }) => {
      simulator.world.state.storages.get(backups(110)[0]!.storage)!.keep = 'keep-last=1';
    });
    await world.becomes('done');
    expect(backups(110)).toHaveLength(2);
  });

  test.each([
    ['8.4', 110],
    [DEFAULT_PVE, 110],
    [DEFAULT_PVE, 200],
  ] as const)(
    'overwrite:yes makes a protected backup, then restores the old settings (Proxmox VE %s, guest %s)',
    async (pve, vmid) => {
      await asks({ pve }, undefined, vmid);
      const card = await world.alice.reads(`Restored: ${vmid} `, 'is stopped');
      const [, safety] = backups(vmid);
      expect(safety).toMatchObject({ protected: true });
      expect(card).toContain(`The previous state is saved in ${safety!.volid}`);
      expect(safety!.config).toContain('cores: 9');
      expect(world.guest(vmid)!.config.cores).not.toBe(9);
      expect(world.guest(vmid)).toMatchObject({ running: false, lock: undefined });
    },
  );

  test('if a restore with overwrite:yes fails, the card shows the command that brings the guest back', async () => {
    const fail = "command 'tar xpf -' failed: exit code 2";
    await asks({}, ({ simulator }) => simulator.onTask({ type: 'vzrestore' }, { fail, stage: 'unpacking' }));
    await world.becomes('failed', 'ct restore');
    const card = await world.alice.reads('FAILED', 'replace CT 110 metabase');
    expect(card).toContain('CT 110 is gone: the restore failed, and Proxmox deleted its configuration');
    expect(card).toContain(fail);
    expect(world.guest(110)).toBeUndefined();
    const [line = ''] = /ct restore vmid:110 from:\S+ node:ovh3 overwrite:yes/.exec(card) ?? [];
    expect(line).toContain(backups(110)[1]!.volid);
    await world.alice.clicks('Restore the safety backup');
    await world.oscar.clicks('Approve', 'with its old number');
    await world.alice.reads('Restored: 110 metabase is stopped');
    expect(world.guest(110)).toMatchObject({ config: { cores: 9, hostname: 'metabase' } });
  });

  test('raw lxc lines are named before and after, and no card shows the secret in them', async () => {
    world = await openTestWorld();
    const guest = Object.assign(world.guest(110)!, { running: false });
    guest.config.lxc = 'lxc.cgroup2.devices.allow: c 10:200 rwm\nlxc.environment: KEY=hunter2';
    await makeBackup(world, 110);
    await world.alice.says('ct restore vmid:110 overwrite:yes');
    await world.oscar.reads('replace CT 110', 'are not restored', 'lxc.cgroup2.devices.allow: c 10:200 rwm');
    await world.alice.confirms('110');
    await world.oscar.clicks('Approve', 'replace CT 110');
    const card = await world.alice.reads('Restored: 110 metabase');
    expect(card).toContain(`pvesm extractconfig ${backups(110)[0]!.volid} | grep`);
    expect(card.match(/lxc\.cgroup2|skipping/g)).toEqual(['lxc.cgroup2']);
    expect(world.guest(110)!.config.lxc).toBeUndefined();
    expect(world.simulator.tasks.of('ovh3').find(({ type }) => type === 'vzrestore')?.exitstatus).toBe('WARNINGS: 1');
    expect(world.alice.sees().join()).not.toContain('hunter2');
  });

  test('a restore that fails before Proxmox deletes anything does not say that disks are damaged', async () => {
    const fail = 'Permission check failed (/sdn/zones/z1/vnet1, SDN.Use)';
    await asks({}, ({ simulator }) => simulator.onTask({ type: 'qmrestore' }, { fail, stage: 'locked' }), 200);
    await world.becomes('failed', 'vm restore');
    const card = await world.alice.reads('FAILED', 'VM 200 was not touched', fail);
    expect(card).not.toContain('not completely restored');
    expect(card).toMatch(/token lacks SDN.Use.*pveum acl modify \/sdn\/zones\/z1\/vnet1 .*'bascule@pve!operate'/);
  });

  test('a guest on a vnet that the token may not use is refused before any approval, with the line that grants it', async () => {
    world = await openTestWorld();
    const guest = Object.assign(world.guest(200)!, { running: false });
    world.simulator.world.state.vnets.set('vnet1', { id: 'vnet1', zone: 'z1' });
    guest.config.net0 = String(guest.config.net0).replace('vmbr0', 'vnet1');
    await makeBackup(world, 200);
    const line = 'pveum acl modify /sdn/zones/z1/vnet1';
    await world.oscar.says('backup test 200');
    await world.oscar.reads('was not tested', line);
    await world.oscar.says('vm restore 200');
    await world.oscar.reads('was not restored', line);
    await world.alice.says('vm restore 200 overwrite:yes');
    await world.alice.reads('was not restored', line);
  });

  test('a backup that fails replaces nothing', async () => {
    await asks({}, ({ simulator }) => simulator.onTask({ type: 'vzdump' }, { fail: 'No space left on device' }));
    await world.becomes('failed', 'ct restore');
    expect(await world.alice.reads('FAILED', 'replace CT 110 metabase')).toContain('No space left on device');
    expect(world.guest(110)).toMatchObject({ config: { cores: 9 } });
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'restore')).toEqual([]);
  });

  test('a bot that is killed meanwhile follows the one restore to its end', async () => {
    const unpacks = () => world.guest(110)?.lock === 'create';
    await asks({}, ({ tasks }) => tasks.hold(unpacks));
    await world.slack.waitFor(unpacks, 'the restore to begin');
    await world.restart(() => world.tasks.release());
    await world.alice.reads('Restored: 110 metabase is stopped');
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'restore')).toHaveLength(1);
  });

  test('a guest that somebody has used since its new backup is not replaced', async () => {
    await asks({}, ({ simulator, store }) => {
      const write = store.writeStep.bind(store);
      store.writeStep = async (step, entries) => {
        await write(step, entries);
        if (step.name !== 'backup' || step.state !== 'done') return;
        // As in the web page, while the bot is away.
        const call = { node: 'ovh3', type: 'vzstart', id: '110' };
        simulator.tasks.start(call, async (run) => run.log('started, and shut down again'));
      };
    });
    await world.becomes('failed', 'ct restore');
    const card = await world.alice.reads('FAILED', 'replace CT 110 metabase');
    expect(card).toContain('CT 110 was started after its backup was begun, and what it wrote then would be lost');
    expect(world.guest(110)).toMatchObject({ config: { cores: 9 } });
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'restore')).toEqual([]);
    expect(card).toContain(`The safety backup ${backups(110)[1]!.volid}`);
  });

  const tasksOf = (vmid: number) =>
    world
      .writes()
      .flatMap(
        (call) => /(vzdump|lxc|qemu)$/.exec(call)?.[1] ?? new RegExp(`${vmid}/status/(.+)`).exec(call)?.[1] ?? [],
      );
  const whileRunning = (vmid: number, arrange: (world: World) => void = () => {}) =>
    asks(
      {},
      (opened) => {
        opened.guest(vmid)!.running = true;
        arrange(opened);
      },
      vmid,
    );

  test.each([110, 200])('a running guest is shut down, restored and started with one approval (%s)', async (vmid) => {
    await whileRunning(vmid);
    await world.alice.reads(`Restored: ${vmid} `, 'runs');
    expect(tasksOf(vmid).slice(-4).join(' ')).toMatch(/^shutdown vzdump (lxc|qemu) start$/);
    expect(world.guest(vmid)).toMatchObject({ running: true });
    expect(world.guest(vmid)!.config.cores).not.toBe(9);
  });

  test('if the shutdown fails, nothing is backed up or deleted, and a forced stop leads to the restore', async () => {
    const fail = 'container did not stop';
    await whileRunning(110, ({ simulator }) => simulator.onTask({ type: 'vzshutdown' }, { fail }));
    await world.becomes('failed', 'ct restore');
    await world.alice.reads('FAILED', 'Nothing was deleted. The guest still runs', 'ask again with start:yes');
    expect(tasksOf(110).at(-1)).toBe('shutdown');
    expect(world.guest(110)).toMatchObject({ running: true, config: { cores: 9 } });
    await world.alice.clicks('Force stop');
    await agree(world, 'ct stop');
    await overwrite(world, 110, 'start:yes');
    await world.alice.reads('Restored: 110 metabase runs');
  });

  test('if the start fails, the card says that the guest is restored, and its button starts it', async () => {
    await whileRunning(110, ({ simulator }) => simulator.onTask({ type: 'vzstart' }, { fail: 'no bridge vmbr9' }));
    const card = await world.alice.reads('Restored, but NOT started: 110 metabase', 'no bridge vmbr9');
    expect(card).toContain(backups(110)[1]!.volid);
    await world.alice.clicks('Start 110');
    await agree(world, 'ct start');
    expect(world.guest(110)).toMatchObject({ running: true, config: { cores: 2 } });
  });

  test('a VM that has lost its disks in a failed restore comes back from its safety backup', async () => {
    const fault = { fail: 'command vma extract failed', stage: 'unpacking' };
    await whileRunning(200, ({ simulator }) => simulator.onTask({ type: 'qmrestore' }, fault));
    expect(await world.alice.reads('FAILED', 'The guest has no disks')).not.toContain('vm start');
    await world.alice.clicks('Restore the safety backup');
    await world.alice.reads('replace VM 200', 'This is a safety backup');
    await agree(world, 'vm restore');
    expect(world.guest(200)!.config).toMatchObject({ cores: 9, scsi0: expect.any(String) });
  });

  test('if the backup fails after the shutdown, the card says that the guest is off, and its button starts it', async () => {
    await whileRunning(110, ({ simulator }) =>
      simulator.onTask({ type: 'vzdump' }, { fail: 'No space left on device' }),
    );
    await world.becomes('failed', 'ct restore');
    await world.alice.reads('FAILED', 'No space left on device', 'Nothing was deleted. The guest is off');
    expect(world.guest(110)).toMatchObject({ running: false });
    await world.alice.clicks('Start 110');
    await world.alice.runsIt('start CT 110');
    await world.becomes('done', 'ct start');
    expect(world.guest(110)).toMatchObject({ running: true, config: { cores: 9 } });
  });

  test('whoever may not shut a guest down may overwrite it only while it is stopped', async () => {
    const { folder: directory, put } = openTempFolder();
    put('site.cedar', '@id("site.stays-up") forbid (principal, action == Action::"ct.shutdown", resource);');
    world = await openTestWorld({ config: { policy: { directory } } });
    await makeBackup(world, 110);
    world.guest(110)!.running = true;
    await world.alice.says('ct restore vmid:110 overwrite:yes');
    await world.alice.reads('NOT ALLOWED');
    world.guest(110)!.running = false;
    await world.alice.says('ct restore vmid:110 overwrite:yes');
    await world.alice.seesRequest('replace CT 110');
  });

  test('somebody who may not overwrite a guest is not advised to have HA stop it', async () => {
    world = await openTestWorld();
    await makeBackup(world, 103);
    delete world.guest(103)!.config.protection;
    await world.oscar.says('ct restore vmid:103 overwrite:yes');
    expect(await world.oscar.reads('NOT ALLOWED')).not.toContain('HA is set to keep');
    await world.alice.says('ct restore vmid:103 overwrite:yes');
    await world.alice.reads('was not restored', 'HA is set to keep');
  });

  test('the unused disk of a VM is still there after the restore', async () => {
    let unused = '';
    await asks(
      {},
      ({ simulator, guest }) => {
        const { volumes } = simulator.world;
        const disk = volumes.find(
          ({ vmid, content, node }) => vmid === 200 && content === 'images' && node === guest(200)!.node,
        )!;
        unused = disk.volid.replace(/\d+$/, '7');
        volumes.push({ ...disk, volid: unused });
        guest(200)!.config.unused0 = unused;
      },
      200,
    );
    await world.alice.reads('Restored: 200 ');
    expect(world.guest(200)!.config.unused0).toBe(unused);
    expect(world.simulator.world.volumes.map(({ volid }) => volid)).toContain(unused);
  });

  test('only an admin may ask for a restore with overwrite:yes', async () => {
    world = await openTestWorld();
    world.guest(110)!.running = false;
    await makeBackup(world, 110);
    await world.oscar.says('ct restore vmid:110 overwrite:yes');
    await world.oscar.seesRefusal();
  });
});
