import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../../adapters/simulator/index.ts';
import { goldenPlan, planOf } from '../../../support/commands/call-command.ts';
import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { makeBackup } from '../../backup/backups-world.ts';
import { backedUp, backedUpVm, NEWEST, restoring, sent, VOLID } from './sample-backups.ts';

test.each(['8.4', DEFAULT_PVE] as const)(
  'ct restore makes a stopped, disconnected copy with a new number and address (Proxmox VE %s)',
  async (pve) => {
    const world = await openTestWorld({ pve });
    world.guest(110)!.config['description'] = 'Owner: billing\n';
    await makeBackup(world, 110);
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
    expect(copy.config['description']).toMatch(/^CT 110 metabase as of .*\nOwner: billing/s);
    expect(copy.config['net0']).toContain('link_down=1');
    expect(copy.config['net0']).toContain('ip=10.1.0.100/24');
    const mac = (text: unknown) => /hwaddr=([^,]+)/.exec(String(text))?.[1];
    expect(mac(copy.config['net0'])).not.toBe(mac(original?.config['net0']));
  },
);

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

test.each(['8.4', DEFAULT_PVE] as const)(
  'vm restore starts a copy without network, on request (Proxmox VE %s)',
  async (pve) => {
    const world = await openTestWorld({ pve });
    await makeBackup(world, 200);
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
  },
);

test('vm restore sends no disk, which Proxmox would refuse, and says which one the backup does not hold', async () => {
  const plan = await planOf('vm restore', { vmid: '200' }, backedUpVm());
  const { text, file } = goldenPlan('vm restore', plan);
  expect(plan.steps[0]?.call).toMatchObject({ params: { archive: VOLID, unique: 1 } });
  expect(Object.keys((plan.steps[0]!.call as { params: object }).params)).not.toContain('scsi0');
  expect(plan.intent).toMatchObject({ empty: ['scsi1'] });
  await expect(text).toMatchFileSnapshot(file);
});
