import { expect, test } from 'vitest';
import { readBindMountWarning } from '../../../handlers/cards/bind-mounts.ts';
import { contextOf, disks, guest, scenarioWith } from '../../support/commands/scenario.ts';

test.each([
  [0, 'Not backed up: the virtiofs shares of 200 win.'],
  [200, 'Not backed up: virtiofs shares, where a guest has any.'],
])('with %i more VMs, a list names the bind mounts of containers, and says "%s"', async (count, aboutVms) => {
  const share = guest(200, { devices: [{ key: 'virtiofs0', mapping: 'media' }] });
  const { reader } = contextOf(scenarioWith(disks(103, { mp0: '/tank/photos,mp=/photos' }), share));
  const vm = await reader.findGuest('200');
  const more = Array.from({ length: count }, (_, index) => ({ ...vm, vmid: 1000 + index }));
  const lines = await readBindMountWarning([...(await reader.guests()), ...more], 'backup', reader);
  expect(lines).toEqual(['Not backed up: the bind mounts of 103 robotoff.', aboutVms]);
});
