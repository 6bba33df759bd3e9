import { describe, expect, test } from 'vitest';
import { containerServicesOf } from '../../../adapters/simulator/systems/services.ts';
import { openMembers } from '../../../src/core/alerts/members.ts';
import { runWithAlerts } from '../../src/monitoring/monitored-world.ts';
import { goldenPlan, planOf } from '../../support/commands/call-command.ts';
import { backup, backupJob, fourNodes, GIB, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { backedUpVm } from '../guest/restore/sample-backups.ts';

const VOLID = 'backups:backup/vzdump-lxc-103-2026_11_15-02_30_00.tar.zst';
const backedUp = () => ({ ...fourNodes(), backups: [backup(103, 11, { volid: VOLID })] });

describe('backup test', () => {
  let world: World;

  /** Asks for the test of a backup of 110 metabase; nothing but the backup is there yet. */
  async function asks(options: WorldOptions = {}, arrange: (world: World) => void = () => {}) {
    world = await openTestWorld(options);
    const file = { storage: 'backups', vmid: 110, content: 'backup', format: 'tar.zst', size: 9e8, used: 9e8 } as const;
    const ctime = Math.floor(world.clock.now() / 1000) - 3600;
    world.simulator.world.volumes.push({ ...file, volid: 'backups:backup/vzdump-lxc-110-x.tar.zst', ctime });
    arrange(world);
    const before = structuredClone([...world.simulator.world.state.guests.values()]);
    await world.oscar.says('backup test 110');
    await world.oscar.runsIt('CT 110 metabase');
    return before;
  }
  const guests = () => [...world.simulator.world.state.guests.values()];
  const copies = () => world.simulator.world.volumes.filter(({ vmid }) => vmid === 100);

  test('backup test restores and starts a temporary copy, removes it, and does not touch the original', async () => {
    const before = await asks();
    const card = await world.oscar.reads('Backup test PASSED: CT 110 metabase');
    expect(card).toContain('Its services were not checked: the bot has no node account on ovh3');
    expect(world.simulator.effects.all.map(({ kind, id }) => `${kind} ${id}`)).toEqual([
      'restore 100',
      // Proxmox VE 9.3 gives a copy its own identity only with `unique`, after which its network cards are set.
      'config 100',
      'start 100',
      'stop 100',
      'destroy 100',
    ]);
    expect([guests(), copies()]).toEqual([before, []]);
  });

  test.each(['10.1.0.200-10.1.0.210/24', 'dhcp'])('passes where new containers get %s', async (address) => {
    const before = await asks({
      cluster: { house: { ct: { address, gateway: address === 'dhcp' ? undefined : '10.1.0.1' } } },
    });
    await world.oscar.reads('Backup test PASSED: CT 110 metabase');
    expect([guests(), copies()]).toEqual([before, []]);
  });

  test.each([
    [true, 'no service or database in it failed'],
    [false, 'could not list them'],
  ])('speaks of services only if systemd answers in the copy: %s', async (hasSystemd, says) => {
    await asks({ ssh: true }, ({ simulator }) => {
      simulator.nodeProgram('ovh3').script = () => {
        containerServicesOf(simulator.world.guest(100)!).hasSystemd = hasSystemd;
        return { exit: 0, stdout: '', stderr: '' };
      };
    });
    await world.oscar.reads('Backup test PASSED', says);
  });

  test('whose restore lost its answer goes on with the one copy there is', async () => {
    await asks({}, ({ simulator }) => simulator.loseAnswer({ method: 'POST', path: '/nodes/ovh3/lxc' }));
    await world.oscar.reads('Backup test PASSED: CT 110 metabase');
    expect(world.simulator.effects.all.filter(({ kind }) => kind === 'restore')).toHaveLength(1);
  });

  test('of a damaged archive says so, and leaves nothing', async () => {
    const fail = "command 'tar xpf -' failed: exit code 2";
    const before = await asks({}, ({ simulator }) =>
      simulator.onTask({ type: 'vzrestore' }, { fail, stage: 'unpacking' }),
    );
    await world.becomes('failed', 'backup test');
    expect(await world.oscar.reads('test the backup of CT 110 metabase', 'FAILED')).toContain(fail);
    expect([guests(), copies()]).toEqual([before, []]);
  });

  test('backup test fails when a service fails in the copy, and names it', async () => {
    const stderr = 'Service FAILED in the copy: postgresql.service\n';
    const before = await asks({ ssh: true }, ({ simulator }) => {
      simulator.nodeProgram('ovh3').script = () => ({ exit: 1, stdout: '', stderr });
    });
    await world.becomes('failed', 'backup test');
    expect(await world.oscar.reads('test the backup of CT 110 metabase', 'FAILED')).toContain('postgresql.service');
    expect(guests().map(({ vmid }) => vmid)).toEqual(before.map(({ vmid }) => vmid));
  });

  test.each([
    ['nothing else', '', true, /PASSED.*as they have in the original: modules.service/s],
    [
      'another unit',
      'Service FAILED in the copy: app.service',
      true,
      /FAILED in the copy: app.service.*original too: modules/s,
    ],
    ['a database', 'PostgreSQL does NOT answer in the copy', true, /PostgreSQL does NOT.*restore a copy that stays/s],
    ['a stopped original', '', false, /PASSED.*no running original.*: modules.service/s],
  ])('with a unit that has failed in the original too, and %s', async (_, more, running, said) => {
    let card: unknown;
    await asks({ ssh: true }, ({ guest, simulator }) => {
      Object.assign(guest(110)!, { running }).config['net0'] = String(guest(110)!.config['net0'])
        .replace(/,gw=[^,]+/, '')
        .replace(/ip=[^,]+/, 'ip=dhcp');
      containerServicesOf(guest(110)!).units.set('modules.service', 'failed');
      simulator.nodeProgram('ovh3').script = () => {
        card = guest(100)?.config['net0'];
        return { exit: 1, stdout: '', stderr: `Service FAILED in the copy: modules.service\n${more}\n` };
      };
    });
    await expect.poll(() => card).toBeDefined();
    await world.settled();
    expect(await world.oscar.reads('CT 110 metabase', 'modules.service')).toMatch(said);
    expect(card).toContain('ip=manual');
    expect(card).toContain('link_down=1');
  });

  test('backup test fails when nothing listens in the copy on a port that the original has open', async () => {
    const before = await asks({ ssh: true }, ({ guest, simulator }) => {
      guest(110)!.running = true;
      simulator.nodeProgram('ovh3').listens = (vmid) => (vmid === 110 ? [22, 5432] : [22]);
    });
    await world.becomes('failed', 'backup test');
    const card = await world.oscar.reads('test the backup of CT 110 metabase', 'FAILED');
    expect(card).toContain('NO program in CT 100 listens on port 5432');
    expect(guests().map(({ vmid }) => vmid)).toEqual(before.map(({ vmid }) => vmid));
  });

  test('says which ports were compared', async () => {
    await asks({ ssh: true }, ({ guest }) => {
      guest(110)!.running = true;
    });
    const card = await world.oscar.reads('Backup test PASSED: CT 110 metabase');
    expect(card).toContain('The copy listens on the same ports as the original: 22, 80.');
  });

  test('neither stops nor deletes a guest of somebody else who has got the number meanwhile', async () => {
    await asks({ ssh: true }, ({ simulator }) => {
      simulator.nodeProgram('ovh3').script = () => {
        Object.assign(world.guest(100)!.config, { hostname: 'payroll', description: 'new' });
        return { exit: 0, stdout: '', stderr: '' };
      };
    });
    const { left, note } = await world.becomes('failed', 'backup test');
    expect(note).toContain('another guest now has this number: CT 100 on ovh3 payroll');
    expect(left.join()).toContain('Destroying CT 100');
    expect(left.join()).not.toContain('pct destroy');
    expect(world.guest(100)).toMatchObject({ running: true, config: { hostname: 'payroll' } });
  });

  test('waits for a backup job that has taken the copy, and then removes it', async () => {
    const job = Promise.withResolvers<void>();
    const before = await asks({ ssh: true }, ({ simulator }) => {
      simulator.nodeProgram('ovh3').script = () => {
        const copy = world.guest(100)!;
        copy.lock = 'backup';
        simulator.tasks.start({ node: copy.node, type: 'vzdump', id: '100' }, async () => {
          await job.promise;
          copy.lock = undefined;
        });
        return { exit: 0, stdout: '', stderr: '' };
      };
    });
    const stops = () => world.writes().filter((call) => call.endsWith('/100/status/stop'));
    await world.slack.waitFor(() => stops().length > 1, 'the second try to stop the copy');
    job.resolve();
    await world.oscar.reads('Backup test PASSED: CT 110 metabase');
    expect([guests().length, copies()]).toEqual([before.length, []]);
  });

  test('backup test of a VM only starts its copy', async () => {
    const { steps } = await planOf('backup test', { vmid: '200' }, backedUpVm());
    expect(steps.map(({ name }) => name).slice(-3)).toEqual(['start', 'stop', 'destroy']);
  });

  test('names a coming backup job that would take the copy as well, and no other', async () => {
    const view = backedUp();
    const jobOfPlan = async () =>
      (await planOf('backup test', { vmid: '103' }, view)).observations.find(({ label }) => label === 'Backup job');
    view.backupJobs = [backupJob('nightly', [], { all: true, nextRun: NOW / 1000 + 600 })];
    expect((await jobOfPlan())?.value).toContain('nightly begins in 10 min');
    view.backupJobs = [backupJob('nightly', [103], { nextRun: NOW / 1000 + 600 })];
    expect(await jobOfPlan()).toBeUndefined();
  });

  test('has the danger where the copy might fill the storage', async () => {
    const view = backedUp();
    const disk = { key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 500 * GIB, held: true, rest: '' };
    view.archived = { [VOLID]: { disks: [disk] } };
    const { risks } = await planOf('backup test', { vmid: '103' }, view);
    const says = expect.stringMatching(
      /may grow to 500 GiB, and local-zfs of ovh1 has 412 GiB free.*tries to stop the restore/,
    );
    expect(risks).toEqual([{ code: 'may-not-fit', says }]);
  });

  test('looks at the services where the node lets it, and says where it does not', async () => {
    const view = backedUp();
    const nodes = fakeNodes(['ovh1'], { dryRun: async () => null, ports: async () => [22, 443] });
    const plan = await planOf('backup test', { vmid: '103' }, view, { nodes });
    expect(plan.steps.map(({ name }) => name)).toEqual(['restore', 'start', 'check', 'ports', 'stop', 'destroy']);
    const { text, file } = goldenPlan('backup test', plan);
    await expect(text).toMatchFileSnapshot(file);
    view.backups.push(backup(103, 1, { volid: VOLID.replace('02_30', '12_30') }));
    const older = await planOf('backup test', { vmid: '103', from: VOLID }, view, { nodes });
    expect(older.observations).toContainEqual({ label: 'Ports not compared', value: 'it is not the newest backup' });
    const blind = await planOf('backup test', { vmid: '103' }, view);
    expect(blind.steps.map(({ name }) => name)).not.toContain('check');
  });
});

test('an archive that failed to unpack is damaged in lists, plans and alerts, until it passes a test', async () => {
  const world = await openTestWorld({ watch: true, automations: [] });
  const { alice, simulator } = world;
  for (const { volid } of simulator.backups.of(117)) simulator.world.dropVolume(volid, 'ovh1');
  simulator.backups.addRunOfEachJob();
  const archive = simulator.backups.of(117)[0]!;
  simulator.backups.damage(archive.volid);
  async function ageAlert() {
    await runWithAlerts(world, 120, 60);
    const open = (await world.store.incidents({ states: ['open'] })).flatMap(openMembers);
    return open.find(({ kind }) => kind === 'backup-too-old')?.text;
  }
  expect(await ageAlert()).toBeUndefined();

  await alice.says('backup test 117');
  await alice.runsIt('CT 117');
  await world.becomes('failed', 'backup test');
  expect(await ageAlert()).toMatch(/No USABLE backup: 117.*make a new backup, and test it/s);
  await alice.says('backup list 117');
  await alice.reads('NO usable one', 'failed to unpack');
  await alice.says('backup calendar');
  expect(await alice.reads('last night', 'Backups of')).toMatch(/117 wiki: (FAILED|warnings)/);
  world.guest(117)!.running = false;
  delete world.guest(117)!.config['protection'];
  await alice.says('restore 117 overwrite:yes');
  await alice.reads('The backup is damaged', 'Test backup first');

  delete archive.damage;
  await alice.says('backup test 117');
  await alice.runsIt('This backup is damaged');
  await alice.reads('Backup test PASSED');
  expect(await ageAlert()).toBeUndefined();
});
