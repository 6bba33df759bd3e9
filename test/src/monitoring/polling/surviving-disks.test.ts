import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { listSurvivingDisks } from '../../../../src/monitoring/polling/surviving-disks.ts';
import { missingAfterReboot } from '../../../../src/monitoring/systems/hosts/reboot-text.ts';
import { contextOf, scenarioWith, world } from '../../../support/commands/scenario.ts';

const disk = (name: string, vmid: number) => ({
  volid: `local-zfs:${name}`,
  vmid,
  content: 'images',
  size: 1,
  at: 0,
  protected: false,
});

test('the alert about a new installation names the disks of the guests that have vanished', async () => {
  const contents = {
    'ovh1/local-zfs': [disk('vm-130-disk-0', 130), disk('vm-130-cloudinit', 130), disk('vm-131-disk-0', 131)],
  };
  const reboot = { leftAt: 0, backAt: 0, seenAt: 0, waiting: [], onboot: {}, vanished: [{ vmid: 130 }] };
  const found = await listSurvivingDisks(
    { ovh1: reboot, ovh2: {} },
    contextOf(scenarioWith(world({ contents }))).reader,
  );
  expect(found).toEqual({ ovh1: ['local-zfs:vm-130-disk-0'] });

  const [missing] = missingAfterReboot(reboot, { node: 'ovh1', troubles: [], survivingDisks: found['ovh1'] } as never);
  expect(cardTextAsString(missing?.next?.says ?? '')).toMatch(/may be newer than the backups.*vm-130-disk-0/);
});
