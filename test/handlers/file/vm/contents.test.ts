import { expect, test } from 'vitest';
import { readVmBackupFile } from '../../../../handlers/file/vm/contents.ts';
import { openFileInVmBackup } from '../../../../handlers/file/vm/open.ts';
import { refused, without } from '../../../support/commands/outcomes.ts';
import { asking, expectFileOutcome, PATH, type Row } from '../scenario.ts';
import { BACKUP, FROM, SILENT_AGENT, VM, type VmScenario, withBackup } from './vm-scenario.ts';

const open = asking((guest, path, context) => openFileInVmBackup({ guest, path, backup: BACKUP, from: FROM }, context));
test.each<Row<VmScenario>>([
  [
    'gives a text of that size, with the paths that it may have had',
    {},
    {
      text: 'saved',
      whole: true,
      mode: '0640',
      fileSystem: 'scsi0.part.1',
      sharers: [PATH, '/app/conf', `/etc${PATH}`, `/var${PATH}`].map((path) => ({ path })),
    },
  ],
  ['gives no larger one', { entry: { size: 6 } }, without('text')],
  ['gives no binary data', { text: 'a\0' }, { binary: true }],
  ['describes a folder', { entry: { type: 'directory' } }, { type: 'directory' }],
  ['does not follow a link', { link: PATH }, { type: 'symlink', target: '/target' }],
  ['works without the agent', SILENT_AGENT, { text: 'saved' }],
  [
    'cannot then say that a file is missing',
    { ...SILENT_AGENT, disks: { scsi0: '/other' } },
    refused('conflict', 'only the VM can tell'),
  ],
])('reading at most 5 bytes from the backup of a VM: %s', (_name, scenario, expected) =>
  expectFileOutcome(
    async (scenario: VmScenario) => readVmBackupFile(await open(withBackup(scenario)), 5),
    scenario,
    expected,
    VM,
  ),
);

test('reading at most 5 bytes from the backup of a VM: without a limit, no text is read', async () => {
  expect(await readVmBackupFile(await open(withBackup(VM)), undefined)).not.toHaveProperty('text');
});
