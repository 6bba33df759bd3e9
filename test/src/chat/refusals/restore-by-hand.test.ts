import { expect, test } from 'vitest';
import { describeRestoreByHand } from '../../../../src/chat/refusals/restore-by-hand.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';
import { contextOf, failure, off, scenarioWith, world } from '../../../support/commands/scenario.ts';

const disk = (key: string, held: boolean) => ({ key, storage: 'local-zfs', size: 1, held, rest: '' });
const DISKS: Record<number, () => object[]> = {
  501: () => [disk('rootfs', true)],
  502: () => [disk('rootfs', true), disk('mp0', false)],
  503: () => failure(),
};

function adviceFor(vmids: string) {
  const numbers = Object.keys(DISKS).map(Number);
  const backups = numbers.map((vmid) => backup(vmid, 6));
  const guests = numbers.map((vmid) => ({ vmid, name: `g${vmid}`, node: 'ovh2' }));
  const { reader } = contextOf(scenarioWith(world({ guests, backups }), off('ovh2')));
  const backupGuest = async (_: string, volid: string) => ({
    disks: DISKS[backups.find((one) => one.volid === volid)!.vmid]!(),
  });
  return describeRestoreByHand(vmids, { ...reader, backupGuest } as never);
}

// biome-ignore format: this is a table
test.each<[string, string, string, RegExp]>([
  ['a whole backup is restored and started', '501', 'lxc/501;', /501 overwrite:yes start:yes\n.*deletes nothing\.$/],
  ['a guest that would lack a disk is not started, also not at boot', '502', 'lxc/502;', /502 overwrite:yes\n.*\n.*lacks mp0.*502 onboot:no/],
  ['nor is one whose backup cannot be opened', '503', 'lxc/503;', /503 overwrite:yes\n.*\n.*unknown.*503 onboot:no/],
  ['a list leaves such a guest out, and keeps its config', '501,502', 'in ovh2/lxc/501;', /501 overwrite:yes start:yes\n.*\nLeft out: 502/],
])('without SSH, %s', async (_, vmids, setsAside, says) => {
  const advice = await adviceFor(vmids);
  expect(advice?.code).toContain(setsAside);
  expect(advice?.lines.map(cardTextAsString).join('\n')).toMatch(says);
});
