import type { Backup, BackupFile } from '../../../../src/core/backups/backups.ts';
import type { OpenVmBackup, VmMount } from '../../../../src/core/backups/vm-backups.ts';
import { GIB, prunable } from '../../../support/commands/fake-cluster-reader.ts';
import { silent } from '../../../support/commands/outcomes.ts';
import { LIVE, onServer, PATH, pbsName, restore, type Scenario } from '../scenario.ts';

/** Guest 103 is a VM here. By default its backup has the file on the first of two disks, and the VM names no mount. */
export interface VmScenario extends Scenario {
  /** By disk, the path that its partition 1 holds. */
  readonly disks?: Readonly<Record<string, string>>;
  readonly entry?: Partial<BackupFile>;
  readonly mode?: number;
  /** This path is a symbolic link. */
  readonly link?: string;
  readonly mount?: Partial<VmMount>;
  readonly text?: string;
}

export const BACKUP = onServer(24, {}, 'vm');
export const DUMP = prunable(103, 24, 'qemu');
export const FROM = pbsName(24);
export const ENCRYPTED = 'encrypted';
export const VM = {
  guest: { type: 'qemu' },
  versions: [LIVE],
  backups: [BACKUP],
  typed: { from: FROM },
} satisfies Scenario;
export const SILENT_AGENT = { nodes: { versions: silent } };
export const offersCopy = ({ volid }: Backup) => ({
  offers: [{ command: 'vm restore', options: { vmid: '103', from: volid } }],
});

export function withBackup(scenario: VmScenario): Scenario {
  const { disks = { scsi0: PATH, scsi1: '/other' }, entry, mode = 0o640, link, mount, text = 'saved' } = scenario;
  const inDisk = (path: string) => path.slice(path.indexOf('/'));
  const opened: OpenVmBackup = {
    fileSystems: Object.keys(disks).map((disk) => ({ path: disk, disk, kind: 'part', names: ['1'], bytes: GIB })),
    async find(path) {
      const held = disks[path.slice(0, path.indexOf('/'))];
      if (held === ENCRYPTED) return 'unreadable';
      return held === inDisk(path) ? { name: 'conf', type: 'file', size: 5, mtime: 7, ...entry } : 'absent';
    },
    list: async () => [{ name: 'saved.conf', type: 'file', size: 5 }],
    owner: async (path) => ({ uid: 33, gid: 34, mode, target: inDisk(path) === link ? '/target' : undefined }),
    read: async (path) => Buffer.from(inDisk(path) === PATH ? text : ''),
  };
  return {
    ...scenario,
    listing: { mount: mount && { path: PATH, kind: 'part', names: ['1'], ...mount }, ...scenario.listing },
    reader: { openVmBackup: async () => opened, ...scenario.reader },
  };
}

export const restoreIntoVm = (scenario: VmScenario) => restore(withBackup(scenario));
export const takes = (disk: string, path = PATH) => ({ call: { archive: { pathBase64: btoa(disk + path) } } });
