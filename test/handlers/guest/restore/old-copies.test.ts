import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { commandNamed, planOf } from '../../../support/commands/call-command.ts';
import { backup, fourNodes, job } from '../../../support/commands/fake-cluster-reader.ts';

test('a restore over a VM stops its replication, and the result has a button to renew it', async () => {
  const world = fourNodes();
  const volid = 'backups:backup/vzdump-qemu-200-2026_11_15-02_30_00.vma.zst';
  world.backups = [backup(200, 11, { volid })];
  world.guests = world.guests.map((guest) => (guest.vmid === 200 ? { ...guest, status: 'stopped' } : guest));
  world.jobs = [job('200-0', 'ovh3', 'ovh4')];
  const plan = await planOf('vm restore', { vmid: '200', overwrite: 'yes' }, world);
  expect(plan.steps.map(({ name }) => name)).toEqual(['backup', 'replace']);
  const { result } = commandNamed('vm restore') as ChangeCommand;
  const { lines, offers } = result(plan, { id: 'r-1', state: 'done', steps: [], left: [] });
  expect(lines).toContain('Replication 200-0 stops until it is renewed: the copy on ovh4 is of the old disks.');
  expect(offers).toEqual([
    { label: 'Start 200', command: 'vm start', options: { vmid: '200' } },
    { label: 'Renew replication 200-0', command: 'replication renew', options: { job: '200-0' } },
  ]);
});
