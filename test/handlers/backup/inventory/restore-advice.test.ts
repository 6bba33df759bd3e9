import { expect, test } from 'vitest';
import { adviseRestoreInPlace } from '../../../../handlers/backup/inventory/restore-advice.ts';
import type { Guest } from '../../../../src/core/cluster/cluster.ts';
import { fail } from '../../../../src/core/failure.ts';
import { parseArchivedConfig } from '../../../../src/core/pve/archived-guest.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { backup } from '../../../support/commands/fake-cluster-reader.ts';

const GUEST = { vmid: 117, type: 'lxc', node: 'ovh1' } as Guest;
const withMount = (flag: string) =>
  `rootfs: local-zfs:subvol-117-disk-0,size=8G\nmp0: local-zfs:subvol-117-disk-1,mp=/srv,${flag}size=8G\n`;

test.each([
  ['holds all disks starts the guest', withMount('backup=1,'), /overwrite:yes start:yes$/],
  ['lacks a data disk does not, and names that disk', withMount(''), /overwrite:yes\. Its backup lacks mp0/],
  ['cannot be opened does not start it', undefined, /overwrite:yes$/],
])('the line for a backup that %s', async (_, config, line) => {
  const backupGuest = async () =>
    config ? parseArchivedConfig(config) : fail('unavailable', { what: 'Not read', why: 'timeout', next: 'wait' });
  expect(cardTextAsString(await adviseRestoreInPlace(GUEST, backup(117, 5), { backupGuest }))).toMatch(line);
});
