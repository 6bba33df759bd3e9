import { afterEach, describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { backup, fourNodes, GIB } from '../../support/commands/fake-cluster-reader.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';

const VOLID = 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst';

function backedUp() {
  const world = fourNodes();
  world.backups = [backup(200, 11, { volid: VOLID })];
  const disk = { key: 'scsi0', storage: 'local-zfs', size: 80 * GIB, held: true, rest: '' };
  const cards = [{ key: 'net0', rest: 'virtio,bridge=vmbr0' }];
  world.archived = { [VOLID]: { cards, disks: [disk, { ...disk, key: 'scsi1', held: false }] } };
  return world;
}

describe('vm restore', () => {
  let world: World | undefined;
  afterEach(() => world?.close());

  test.each(['8.4', '9.2'] as const)('starts a copy without network, on request (Proxmox VE %s)', async (pve) => {
    world = await openWorld({ pve });
    await world.oscar.says('backup run vmid:200 storage:backups');
    await world.oscar.runsIt('200 docker-staging');
    await world.becomes('done', 'backup run');
    const original = structuredClone(world.guest(200));
    await world.oscar.says('vm restore vmid:200 start:yes');
    await world.nina.clicks('Approve', 'VM 200 docker-staging');
    expect(await world.oscar.reads('unchanged: 100 docker-staging-backup-', 'runs')).toContain(
      'The copy has no network',
    );
    expect(world.guest(200)).toEqual(original);
    const copy = world.guest(100)!;
    expect(copy).toMatchObject({ running: true, kind: 'qemu', config: { onboot: 0 } });
    expect(copy.config['net0']).toMatch(/^virtio=BC:24:11:..:..:..,bridge=vmbr0,link_down=1$/);
    expect(copy.config['net0']).not.toContain(/=([^,]+)/.exec(String(original?.config['net0']))![1]);
  });

  test('sends no disk, which Proxmox would refuse, and says which one the backup does not hold', async () => {
    const plan = await planOf('vm restore', { vmid: '200' }, backedUp());
    const { text, file } = goldenPlan('vm restore', plan);
    expect(plan.steps[0]?.call).toMatchObject({ params: { archive: VOLID, unique: 1 } });
    expect(Object.keys((plan.steps[0]!.call as { params: object }).params)).not.toContain('scsi0');
    expect(plan.intent).toMatchObject({ empty: ['scsi1'] });
    await expect(text).toMatchFileSnapshot(file);
  });

  test('refuses a VM with a device of its node, which only root may restore', async () => {
    const world = backedUp();
    world.archived = { [VOLID]: { setup: { devices: [{ key: 'hostpci0' }] } } };
    expect((await refusalOf('vm restore', { vmid: '200' }, world)).why).toContain('a device of its node (hostpci0)');
  });

  test('does not start a connected copy, which may answer under the address of the original', async () => {
    const options = { vmid: '200', network: 'yes' };
    const { why } = await refusalOf('vm restore', { ...options, start: 'yes' }, backedUp());
    expect(why).toContain('The copy may have the address of the original');
    expect((await planOf('vm restore', options, backedUp())).risks[0]?.says).toContain('the address of the original');
  });

  test('is what qmrestore leads to', async () => {
    world = await openWorld();
    await world.oscar.says('qmrestore latest 200');
    expect(await world.oscar.reads('VM 200 docker-staging was not restored')).toContain('has no backup');
  });
});
