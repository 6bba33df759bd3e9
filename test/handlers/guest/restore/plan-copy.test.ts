import { afterEach, describe, expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { commandNamed, goldenPlan, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { backup, backupJob, fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { openWorld, type World } from '../../../support/fakes/bot-world.ts';

/** A container with a backup of last night, and one of the night before. */
function backedUp() {
  const world = fourNodes();
  world.backups = [11, 35].map((hours) =>
    backup(103, hours, { volid: `backups:backup/vzdump-lxc-103-${hours}-hours-ago.tar.zst` }),
  );
  return world;
}
const restoring = (more: Readonly<Record<string, string>> = {}, world = backedUp()) =>
  planOf('ct restore', { vmid: '103', ...more }, world);
const refusal = (more: Readonly<Record<string, string>> = {}, world = backedUp()) =>
  refusalOf('ct restore', { vmid: '103', ...more }, world);
const sent = ({ steps }: Plan) => (steps[0]!.call as { params: Record<string, unknown> }).params;
const NEWEST = 'backups:backup/vzdump-lxc-103-11-hours-ago.tar.zst';
const OLDER = 'backups:backup/vzdump-lxc-103-35-hours-ago.tar.zst';

describe('ct restore', () => {
  let world: World | undefined;
  afterEach(() => world?.close());

  test.each(['8.4', '9.2'] as const)('makes a harmless copy beside the container (Proxmox VE %s)', async (pve) => {
    world = await openWorld({ pve });
    await world.oscar.says('backup run vmid:110 storage:backups');
    await world.oscar.runsIt('110 metabase');
    await world.becomes('done', 'backup run');
    const original = structuredClone(world.guest(110));
    await world.oscar.says('ct restore 110');
    expect(await world.oscar.reads('restore a copy of CT 110 metabase')).toContain(
      'CT 110 metabase itself is not touched',
    );
    await world.nina.clicks('Approve', 'CT 110 metabase');
    const card = await world.oscar.reads('unchanged: 100 metabase-backup-', 'is stopped');
    expect(card).toContain('The copy has no network');
    expect(card).toContain('ct start vmid:100');
    expect(world.guest(110)).toEqual(original);
    const copy = world.guest(100)!;
    expect(copy).toMatchObject({ running: false, node: 'ovh3', config: { onboot: 0, protection: 0 } });
    expect(copy.config['net0']).toContain('link_down=1');
    expect(copy.config['net0']).toContain('ip=10.1.0.100/24');
    const mac = (text: unknown) => /hwaddr=([^,]+)/.exec(String(text))?.[1];
    expect(mac(copy.config['net0'])).not.toBe(mac(original?.config['net0']));
  });

  test('a container that was destroyed comes back from its backup, for who may restore it', async () => {
    world = await openWorld();
    await world.oscar.says('backup run vmid:110 storage:backups');
    await world.oscar.runsIt('110 metabase');
    await world.becomes('done', 'backup run');
    world.simulator.world.state.guests.delete(110);
    await world.vera.says('backup list 110');
    await world.vera.reads('No guest with the number 110 was found');
    await world.oscar.says('backup list 110');
    await world.oscar.reads('1 backup of CT 110 metabase, which this cluster no longer has', 'ct restore vmid:110');
    await world.oscar.says('ct restore metabase');
    await world.oscar.reads('restore CT 110 metabase', 'This cluster has no CT 110 metabase now');
    await world.nina.clicks('Approve', 'CT 110 metabase');
    await world.oscar.reads('Restored: 100 metabase-backup-', 'is stopped');
    expect(world.guest(100)?.config['net0']).toContain('link_down=1');
    expect(world.guest(110)).toBeUndefined();
  });

  test('its plan takes the newest backup, sends no old address and says what it does', async () => {
    const plan = await restoring();
    expect(sent(plan)).toMatchObject({ ostemplate: NEWEST, restore: 1, onboot: 0, start: 0 });
    expect(sent(plan)).not.toHaveProperty('unique');
    const { text, file } = goldenPlan('ct restore', plan);
    await expect(text).toMatchFileSnapshot(file);
  });

  test('a backup is named as people write it', async () => {
    const chosen = async (from: string) => sent(await restoring({ from }))['ostemplate'];
    expect(await chosen('latest')).toBe(NEWEST);
    expect(await chosen('yesterday')).toBe(OLDER);
    expect(await chosen('2026-11-14')).toBe(OLDER);
    expect(await chosen('2026-11-15 03:02')).toBe(NEWEST);
    expect(await chosen('2026-11-15 03:01')).toBe(OLDER);
    expect(await chosen('20h ago')).toBe(OLDER);
    expect(await chosen(OLDER)).toBe(OLDER);
    expect((await refusal({ from: '2026-11-01' })).next).toContain('from:"2026-11-15 03:02"');
  });

  test('what the backup does not hold is said, and folders of the node are left out', async () => {
    const world = backedUp();
    const disk = { size: 8 * GIB, rest: '' };
    world.archived = {
      [NEWEST]: {
        disks: [
          { ...disk, key: 'rootfs', storage: 'local-zfs', mountpoint: '/', held: true },
          { ...disk, key: 'mp0', storage: 'local-zfs', mountpoint: '/srv', held: false, rest: 'mp=/srv' },
          { ...disk, key: 'mp1', mountpoint: '/nas', held: false, rest: 'mp=/nas' },
        ],
      },
    };
    const plan = await restoring({}, world);
    expect(sent(plan)).toMatchObject({ rootfs: 'local-zfs:8', mp0: 'local-zfs:8,mp=/srv' });
    expect(sent(plan)).not.toHaveProperty('mp1');
    expect(plan.intent).toMatchObject({ empty: ['mp0 /srv'], folders: ['mp1 /nas'] });
  });

  test('a hook script comes along, so it is not started before root has taken that away', async () => {
    const world = backedUp();
    world.archived = {
      [NEWEST]: {
        setup: {
          snippets: [{ key: 'hookscript', volid: 'local:snippets/mount-nas.pl', storage: 'local' }],
          devices: [{ key: 'dev0' }],
        },
      },
    };
    expect((await refusal({ start: 'yes' }, world)).why).toContain('would share hookscript, dev0 with the original');
    const { preview } = commandNamed('ct restore') as ChangeCommand;
    expect(cardTextAsString(preview(await restoring({}, world)).dangers!.at(-1)!.says)).toContain(
      'Before you start the copy, run this on ovh1: pct set 100 --delete hookscript,dev0',
    );
  });

  test('takes a number without backups, and says which backup job will take the copy', async () => {
    const world = backedUp();
    world.backups.push(backup(100, 900));
    world.backupJobs = [backupJob('nightly', [], { all: true }), backupJob('weekly', [103])];
    const plan = await restoring({}, world);
    expect(plan.intent).toMatchObject({ vmid: 101 });
    expect(plan.observations.at(-1)).toEqual({ label: 'Also backed up by', value: 'nightly' });
  });

  test('a backup that only another node can read is restored there', async () => {
    const world = backedUp();
    world.backups = [backup(103, 11, { volid: 'local:backup/vzdump-lxc-103-x.tar.zst' })].map((one) => ({
      ...one,
      storage: 'local',
      node: 'ovh3',
    }));
    Object.assign(world.storages['ovh3']!.find(({ id }) => id === 'local')!, { content: ['backup'] });
    expect((await restoring({}, world)).title).toContain('Restore a copy of CT 103 robotoff on ovh3');
    expect((await refusal({ node: 'ovh1' }, world)).why).toContain('ovh1 has no backup of CT 103 robotoff');
  });

  test('refuses a backup that is gone, of a VM, of another container, encrypted, or too large', async () => {
    const gone = await refusal({ from: 'backups:backup/vzdump-lxc-103-gone.tar.zst' });
    expect(gone.why).toContain('ovh1 has no backup backups:backup/vzdump-lxc-103-gone.tar.zst');

    const none = backedUp();
    none.backups = [];
    expect((await refusal({}, none)).why).toContain('has no backup of CT 103 robotoff');

    const machine = backedUp();
    machine.backups = [backup(103, 5, { volid: 'backups:backup/vzdump-qemu-103-x.vma.zst' })];
    expect((await refusal({ from: 'backups:backup/vzdump-qemu-103-x.vma.zst' }, machine)).why).toContain('of a VM');

    const other = backedUp();
    other.archived = { [NEWEST]: { name: 'payroll', mac: 'BC:24:11:99:99:99' } };
    expect((await refusal({}, other)).why).toContain('is of another guest, payroll');

    const locked = backedUp();
    locked.broken = { backupGuest: 'missing key - manifest was created with key 64:d3' };
    expect((await refusal({}, locked)).why).toBe('The backup is encrypted, and storage backups does not have its key');

    const large = backedUp();
    large.backups = [backup(103, 11, { volid: NEWEST, size: 400 * GIB })];
    expect((await refusal({}, large)).why).toContain(
      'The restore needs at least 400 GiB, and local-zfs of ovh1 has 412 GiB free',
    );
  });

  test('refuses a name that is taken, and a privileged container that our token may not make', async () => {
    expect((await refusal({ hostname: 'metabase' })).why).toContain('taken by CT 110');
    const world = backedUp();
    world.archived = { [NEWEST]: { setup: { unprivileged: false } } };
    expect((await refusal({}, world)).why).toContain('privileged container');
  });
});
