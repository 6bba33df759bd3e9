import { expect, test } from 'vitest';
import { afterwards, expectFacts } from './asking.ts';
import { machine } from './machine.ts';

/** Proxmox's cluster file system is not here, so the test writes its files. */

test('the network of another node’s guest is told, and its password is not', async () => {
  const [members, config] = ['/etc/pve/.members', '/etc/pve/nodes/ovh3/qemu-server/790.conf'];
  const net0 = 'virtio=BC:24:11:00:07:90,bridge=vmbr0';
  afterwards(`rm ${members} ${config}`);
  await machine.put(members, JSON.stringify({ nodename: 'ovh2', cluster: { quorate: 1 } }));
  await machine.put(config, `cipassword: secret\nnet0: ${net0}\n\n[PENDING]\ndelete: net0\n`);
  const { guests } = await expectFacts('configs/other-node', 'configs', {}, { guests: expect.any(Array) });
  expect(guests).toContainEqual({ vmid: 790, type: 'qemu', ours: false, now: { net0 }, next: {} });
});
