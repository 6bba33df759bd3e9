import { expect, test } from 'vitest';
import { DEMO_VM_SETTINGS } from '../../../../adapters/simulator/index.ts';
import { onSharedStorage, openWithVmSources } from './vm-world.ts';

test.each([
  ['Rocky-10-GenericCloud-Base.x86_64', 'x86-64-v3'],
  ['Rocky-8-GenericCloud-Base-8.10.x86_64', 'x86-64-v2-AES'],
])('on a shared storage, a VM from %s gets %s, qcow2 and the DNS of its node', async (file, cpu) => {
  const image = { ...DEMO_VM_SETTINGS.images['debian-13'], url: `https://cloud.example.org/${file}.qcow2` };
  const world = await openWithVmSources({ change: onSharedStorage, vm: { images: { 'debian-13': image } } });
  await world.oscar.says('vm create builder ovh1 image:debian-13 storage:nas replicate:no');
  const { plan } = await world.becomes('waiting');
  const dns = { nameserver: '10.0.0.53 10.0.0.54', searchdomain: 'example.org' };
  expect(plan.steps[1]?.call).toMatchObject({
    params: { cpu, ...dns, scsi0: expect.stringContaining('format=qcow2') },
  });
});
