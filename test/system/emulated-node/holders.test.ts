import { expect, test } from 'vitest';
import { container } from './container.ts';
import { machine } from './machine.ts';

const vmid = 801;

test('on a mount point the known folders are measured, and no link leads out of it', async () => {
  const ct = await container(vmid, { mounts: [`tank:subvol-${vmid}-disk-0,mp=/data`] });
  await machine.sh(`
    cd "$(zfs list -Ho mountpoint -r tank | grep subvol-${vmid}-disk-0)"
    mkdir log secret; ln -s /usr cache
    head -c 2M /dev/urandom | tee log/big > secret/big; zpool sync tank`);
  await ct.start('idle');
  const { answers } = await machine.ask('system.facts', { ask: { holders: { vmids: [vmid], root: false } } });
  const [{ mounts }] = answers.holders.facts.containers;
  expect(mounts).toEqual([{ volume: 'mp0', folders: [{ name: '/data/log', bytes: expect.any(Number) }] }]);
  expect(mounts[0].folders[0].bytes).toBeGreaterThan(2_000_000);
});
