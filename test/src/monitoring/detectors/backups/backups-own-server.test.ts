import { expect, test } from 'vitest';
import { diagnoseBackupError } from '../../../../../src/monitoring/detectors/backups/diagnosis.ts';

test.each([
  ['the server', 103, "VM 103 qmp command 'backup' failed - got timeout", 'back-up-elsewhere'],
  ['another guest', 104, 'Connection timed out', 'check-server'],
  ['the server, on a full storage', 103, 'No space left on device', 'free-backup-space'],
  ['the server, while it is locked', 103, 'VM is locked (snapshot)', 'unlock'],
])('the advice after a failed backup of %s', (_name, vmid, says, id) => {
  const context = { node: 'pve1', storage: 'pbs', server: 103, vmid, isShared: () => true };
  expect(diagnoseBackupError({ says }, context)?.step?.id).toBe(id);
});
