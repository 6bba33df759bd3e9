import { test } from 'vitest';
import { MIB } from '../../../../src/core/basics/byte-units.ts';
import { prunable } from '../../../support/commands/fake-cluster-reader.ts';
import { helloWithoutVms } from '../../../support/commands/fake-nodes.ts';
import { failing, has, refused } from '../../../support/commands/outcomes.ts';
import { expectFileOutcome, PATH, type Row } from '../scenario.ts';
import {
  BACKUP,
  DUMP,
  FROM,
  offersCopy,
  restoreIntoVm,
  SILENT_AGENT,
  takes,
  VM,
  type VmScenario,
} from './vm-scenario.ts';

const chosen = `${FROM}:scsi0.part.1`;
const shadow = { disks: { scsi0: '/shadow' }, mount: { path: '/shadow' } };
test.each<Row<VmScenario>>([
  [
    'keeps owner, mode and time',
    {},
    {
      call: { archive: { kind: 'backup', inVm: true, file: { size: 5, mtime: 7, uid: 33, gid: 34, mode: 0o640 } } },
      intent: { inPlace: false, from: FROM },
      fact: { VM: has('agent'), Owner: has('0640') },
    },
  ],
  ['takes the id of the backup', { typed: { from: BACKUP.volid } }, takes('scsi0')],
  ['moves a time before 1970 to that year', { entry: { mtime: -1 } }, { call: { archive: { file: { mtime: 0 } } } }],
  ['takes 8 MiB', { entry: { size: 8 * MIB } }, takes('scsi0')],
  [
    'refuses a byte more',
    { entry: { size: 8 * MIB + 1 } },
    { ...refused('conflict', 'This is 8', 'storage pbs'), ...offersCopy(BACKUP) },
  ],
  ['refuses a folder', { entry: { type: 'directory' } }, refused('conflict', 'a folder')],
  ['refuses a link', { link: PATH }, refused('conflict', 'link to /target')],
  [
    'refuses a file below a link',
    { link: '/srv/app', mode: 0o644 },
    refused('bad-input', '/srv/app is a symbolic link'),
  ],
  ['checks the top folder of a private file', { link: '/srv' }, refused('bad-input', '/srv is')],
  ['spares it for a file that all may read', { link: '/srv', mode: 0o644 }, takes('scsi0')],
  ['gives no secret a harmless path', { ...shadow, typed: { from: chosen } }, refused('conflict', 'passwords')],
  [
    'restores a secret to its own path',
    { ...shadow, typed: { from: chosen, path: '/etc/shadow' } },
    takes('scsi0', '/shadow'),
  ],
  ['trusts the mount that the VM itself names', shadow, takes('scsi0', '/shadow')],
  ['needs a name in UTF-8', { typed: { path: 'base64:L/8=' } }, refused('bad-input', 'UTF-8')],
  ['needs the node account', { noSsh: ['ovh1'] }, refused('unavailable', 'node account')],
  ['needs the permission of root', { nodes: { hello: helloWithoutVms } }, refused('conflict', 'does not allow')],
  [
    'needs the agent before it opens the backup',
    { ...SILENT_AGENT, reader: { openVmBackup: failing('internal') } },
    refused('conflict', 'No answer', 'without the agent'),
  ],
  [
    'offers to start the VM',
    { guest: { type: 'qemu', status: 'stopped' }, nodes: { versions: failing('conflict') } },
    { ...refused('conflict', 'stopped', 'vm start vmid:103'), offers: [{ options: { vmid: '103' } }] },
  ],
  ['passes other refusals on', { nodes: { versions: failing('forbidden') } }, { kind: 'forbidden' }],
  [
    'writes through no link',
    { listing: { troubles: [{ from: 'live', why: 'a link', real: '/real' }] } },
    refused('bad-input', 'a link', '/real'),
  ],
  ['needs an older version', { typed: { from: 'live' } }, refused('bad-input', 'current version')],
  [
    'offers the newest backup for a snapshot',
    { ...SILENT_AGENT, backups: [DUMP, BACKUP], typed: { from: 'my-pbs:1' } },
    { next: has(FROM), offers: [{ command: 'file show', options: { from: FROM } }] },
  ],
  ['offers a copy for a vzdump file', { backups: [DUMP, BACKUP], typed: { from: DUMP.volid } }, offersCopy(DUMP)],
  [
    'offers the newest such file without a server',
    { backups: [prunable(103, 1), prunable(103, 50, 'qemu'), DUMP], typed: { from: 'old' } },
    { next: has('clone'), ...offersCopy(DUMP) },
  ],
])('a restore into a VM: %s', (_name, scenario, expected) => expectFileOutcome(restoreIntoVm, scenario, expected, VM));
