import { describe, expect, test } from 'vitest';
import { readVmBackupFile } from '../../../../handlers/file/vm/contents.ts';
import { readCurrentVmFile } from '../../../../handlers/file/vm/current.ts';
import { fileSystemName } from '../../../../handlers/file/vm/file-systems.ts';
import { openFileInVmBackup } from '../../../../handlers/file/vm/open.ts';
import type { FilePath } from '../../../../src/core/backups/archive-source.ts';
import type { Backup, BackupFile } from '../../../../src/core/backups/backups.ts';
import type { OpenVmBackup, VmMount } from '../../../../src/core/backups/vm-backups.ts';
import { MIB } from '../../../../src/core/basics/byte-units.ts';
import { backup, GIB, prunable, snapshot } from '../../../support/commands/fake-cluster-reader.ts';
import { helloWithoutVms } from '../../../support/commands/fake-nodes.ts';
import { failing, has, lacks, refused, silent, without } from '../../../support/commands/outcomes.ts';
import {
  asking,
  contextOf,
  expectFileOutcome,
  FILE,
  LIVE,
  listingOf,
  onServer,
  PATH,
  pbsName,
  type Row,
  restore,
  type Scenario,
  search,
  storage,
} from '../scenario.ts';

/** Guest 103 is a VM here. By default its backup has the file on the first of two disks, and the VM names no mount. */
interface VmScenario extends Scenario {
  /** By disk, the path that its partition 1 holds. */
  readonly disks?: Readonly<Record<string, string>>;
  readonly entry?: Partial<BackupFile>;
  readonly mode?: number;
  /** This path is a symbolic link. */
  readonly link?: string;
  readonly mount?: Partial<VmMount>;
  readonly text?: string;
}

const BACKUP = onServer(24, {}, 'vm');
const DUMP = prunable(103, 24, 'qemu');
const FROM = pbsName(24);
const ENCRYPTED = 'encrypted';
const VM = { guest: { type: 'qemu' }, versions: [LIVE], backups: [BACKUP], typed: { from: FROM } } satisfies Scenario;
const SILENT_AGENT = { nodes: { versions: silent } };
const offersCopy = ({ volid }: Backup) => ({
  offers: [{ command: 'vm restore', options: { vmid: '103', from: volid } }],
});

function withBackup(scenario: VmScenario): Scenario {
  const { disks = { scsi0: PATH, scsi1: '/other' }, entry, mode = 0o640, link, mount, text = 'saved' } = scenario;
  const inDisk = (path: string) => path.slice(path.indexOf('/'));
  const opened: OpenVmBackup = {
    fileSystems: Object.keys(disks).map((disk) => ({ path: disk, disk, kind: 'part', names: ['1'], bytes: GIB })),
    async find(path) {
      const held = disks[path.slice(0, path.indexOf('/'))];
      if (held === ENCRYPTED) return 'unreadable';
      return held === inDisk(path) ? { name: 'conf', type: 'file', size: 5, mtime: 7, ...entry } : 'absent';
    },
    owner: async (path) => ({ uid: 33, gid: 34, mode, target: inDisk(path) === link ? '/target' : undefined }),
    read: async (path) => Buffer.from(inDisk(path) === PATH ? text : ''),
  };
  return {
    ...scenario,
    listing: { mount: mount && { path: PATH, kind: 'part', names: ['1'], ...mount }, ...scenario.listing },
    reader: { openVmBackup: async () => opened, ...scenario.reader },
  };
}

const restoreIntoVm = (scenario: VmScenario) => restore(withBackup(scenario));
const takes = (disk: string, path = PATH) => ({ call: { archive: { pathBase64: btoa(disk + path) } } });

describe('the file system of a path', () => {
  const both = { scsi0: PATH, scsi1: PATH };
  const one = { scsi0: PATH };
  const unsure = refused('conflict', 'whether that file system');
  const inner = { disks: { scsi0: '/conf' } };
  test.each<Row<VmScenario>>([
    ['is the only one that has it', {}, takes('scsi0')],
    [
      'is asked for if two have it',
      { disks: both },
      {
        ...refused('conflict', 'which of these', `from:${FROM}:scsi1.part.1`),
        offers: [{ options: { path: PATH, from: `${FROM}:scsi0.part.1` } }, { command: 'file show' }],
      },
    ],
    [
      'is offered for at most four',
      { disks: { ...both, scsi2: PATH, scsi3: PATH, scsi4: PATH } },
      { why: has('scsi4'), next: lacks('scsi4') },
    ],
    ['can be named', { disks: both, typed: { from: `${FROM}:scsi1.part.1` } }, takes('scsi1')],
    [
      'must then exist',
      { typed: { from: `${FROM}:sata0` } },
      refused('bad-input', 'sata0', 'scsi0.part.1, scsi1.part.1'),
    ],
    [
      'is the disk that the VM names, whatever its size',
      { disks: both, mount: { disk: 'scsi1', bytes: 1 } },
      takes('scsi1'),
    ],
    ['is asked for if two fit what the VM says', { disks: both, mount: {} }, refused('conflict', 'which of these')],
    ['is known by its size', { ...inner, mount: { path: '/conf', bytes: GIB } }, takes('scsi0', '/conf')],
    ['is known by its number if the size is not', { ...inner, mount: { path: '/conf' } }, takes('scsi0', '/conf')],
    ['is in doubt with another size', { ...inner, mount: { path: '/conf', bytes: 1 } }, unsure],
    ['may be a root partition that has grown', { disks: one, mount: { bytes: 2 * GIB } }, takes('scsi0')],
    ['is in doubt with another kind', { disks: one, mount: { kind: 'lvm' } }, unsure],
    ['is in doubt with another number', { disks: one, mount: { names: ['2'] } }, unsure],
    [
      'may be where the folder was before it got a disk',
      { disks: one, mount: { disk: 'scsi5', path: '/conf' } },
      unsure,
    ],
    [
      'is searched only below its mount point',
      { disks: one, mount: { disk: 'scsi0', path: '/conf' } },
      { kind: 'not-found', why: lacks('leave that disk out') },
    ],
    ['may not have the file', inner, { kind: 'not-found', why: expect.stringMatching(/on scsi0.part.1$/) }],
    ['may be left out of backups', { ...inner, mount: { disk: 'scsi5' } }, refused('not-found', 'has it on scsi5')],
    [
      'may be unreadable',
      { disks: { scsi0: ENCRYPTED } },
      { why: expect.stringMatching(/^Proxmox cannot read scsi0/), ...offersCopy(BACKUP) },
    ],
    [
      'may be the unreadable one of two',
      { disks: { scsi0: '/other', scsi1: ENCRYPTED }, mount: { disk: 'scsi1', kind: 'other' } },
      refused('conflict', 'cannot read scsi1', `vmid:103 from:${BACKUP.volid}`),
    ],
  ])('%s', (_name, scenario, expected) => expectFileOutcome(restoreIntoVm, scenario, expected, VM));
});

describe('a restore into a VM', () => {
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
    ['needs SSH', { noSsh: ['ovh1'] }, refused('unavailable', 'no SSH')],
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
  ])('%s', (_name, scenario, expected) => expectFileOutcome(restoreIntoVm, scenario, expected, VM));
});

describe('reading at most 5 bytes from the backup of a VM', () => {
  const open = asking((guest, path, context) =>
    openFileInVmBackup({ guest, path, backup: BACKUP, from: FROM, what: 'Not read' }, context),
  );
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
  ])('%s', (_name, scenario, expected) =>
    expectFileOutcome(
      async (scenario: VmScenario) => readVmBackupFile(await open(withBackup(scenario)), 5),
      scenario,
      expected,
      VM,
    ),
  );

  test('without a limit, no text is read', async () => {
    expect(await readVmBackupFile(await open(withBackup(VM)), undefined)).not.toHaveProperty('text');
  });
});

describe('the versions of a file in a VM', () => {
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
  ])('%s', (_name, scenario, expected) => expectFileOutcome(search, scenario, expected, VM));
});

test('one command asks the agent once about each path', async () => {
  const asked: FilePath[] = [];
  const context = contextOf({
    ...VM,
    nodes: {
      async versions(_node, _vmid, path) {
        asked.push(path);
        return listingOf([]);
      },
    },
  });
  const guest = await context.reader.findGuest('103');
  for (const path of [FILE, FILE, { path: '/b' }]) await readCurrentVmFile(guest, path, 'Not read', context);
  expect(asked).toEqual([FILE, { path: '/b' }]);
});

test('the name of a file system can be typed after from:', () => {
  expect(fileSystemName({ path: '', disk: 'scsi0', kind: 'lvm', names: ['my+vg', 'root'] })).toBe(
    'scsi0.lvm.my_vg.root',
  );
});
