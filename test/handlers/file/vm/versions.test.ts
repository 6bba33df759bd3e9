import { expect, test } from 'vitest';
import { backup, snapshot } from '../../../support/commands/fake-cluster-reader.ts';
import { has, refused, silent } from '../../../support/commands/outcomes.ts';
import { expectFileOutcome, LIVE, onServer, type Row, search, storage } from '../scenario.ts';
import { BACKUP, DUMP, FROM, offersCopy, SILENT_AGENT, VM } from './vm-scenario.ts';

const snapshots = { world: { snapshots: { 103: [snapshot('gui', 1)] } } };
const noRights = { world: { permissions: { '/': ['VM.Audit'] } } };
test.each<Row>([
  [
    'are the current one and the unopened backups',
    noRights,
    { names: ['live', FROM], missing: [], troubles: [], anyChecked: true, isDeleted: false, obstacle: undefined },
  ],
  ['show that it was deleted', { versions: [] }, { isDeleted: true }],
  [
    'do not show that while the agent is silent',
    SILENT_AGENT,
    { names: [FROM], isDeleted: false, obstacle: offersCopy(BACKUP) },
  ],
  [
    'offer the newest sound backup for a folder',
    { versions: [{ ...LIVE, type: 'directory' }], backups: [onServer(1, { verified: 'failed' }, 'vm'), BACKUP] },
    { obstacle: offersCopy(BACKUP) },
  ],
  [
    'count what cannot be opened',
    { ...snapshots, backups: [BACKUP, DUMP, backup(103, 2)] },
    { missing: [has('1 snapshot'), expect.stringMatching(/^1 vzdump.*vm restore vmid:103/)] },
  ],
  [
    'name files on other nodes',
    {
      storages: [storage('pbs', 'pbs'), storage('backups', 'dir', { shared: false })],
      backups: [BACKUP, { ...DUMP, node: 'ovh2' }],
    },
    { missing: [has('vm restore vmid:103 node:ovh2')] },
  ],
  ['name unread snapshots', { reader: { snapshots: silent } }, { missing: [has('snapshots:')] }],
  [
    'need a Backup Server that the token may open',
    { ...noRights, backups: [] },
    refused('conflict', 'Not checked: backups on pbs', 'backup list'),
  ],
  ['otherwise come from a copy', { backups: [DUMP] }, offersCopy(DUMP)],
  ['or from a clone', { ...snapshots, backups: [] }, refused('conflict', 'Backup Server', 'clone')],
])('the versions of a file in a VM: %s', (_name, scenario, expected) =>
  expectFileOutcome(search, scenario, expected, VM),
);
