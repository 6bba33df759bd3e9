import { expect, test } from 'vitest';
import type { ArchivedGuest } from '../../../../src/core/backups/backups.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import {
  type BackupAtHand,
  type Comeback,
  type ComebackFacts,
  judgeComeback,
} from '../../../../src/core/recovery/judge-comeback.ts';

type Config = Record<string, string>;

const CT = { unprivileged: '1', rootfs: 'local:vm-101-disk-0,size=8G' };
const VM = { scsi0: 'local:vm-101-disk-0,size=8G' };
const ct = (more: Config = {}) => ({ setup: parseGuestSetup({ ...CT, ...more }) });
const vm = (more: Config = {}) => ({
  guest: { vmid: 101, type: 'qemu' } as const,
  setup: parseGuestSetup({ ...VM, ...more }),
});
const rights = (privileges: string[], path = '/') => new Map([[path, new Set(privileges)]]);
const ON_PBS = { storage: 'pbs', at: 2000 };
const ON_NAS = { storage: 'nas', at: 1000 };
const backup = (more: Partial<BackupAtHand>) => ({ backups: [{ ...ON_PBS, ...more }] });
const archiveOf = (config: Config, more: Partial<ArchivedGuest> = {}) =>
  backup({ archived: { setup: parseGuestSetup(config), cards: [], disks: [], ...more } });
const down = (storage: string, comesBack: boolean) => ({
  downServers: [
    {
      comesBack,
      server: {
        storage,
        host: '10.0.0.8',
        node: 'pve2',
        guest: { vmid: 108, type: 'lxc', name: 'keeper', status: 'unknown' } as const,
      },
    },
  ],
});
const SHARED = 'san:vm-101-disk-1,size=8G';
const TUN = 'lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file';
const sure = { why: 'It lacks a bridge', isCertain: true };
const unsure = { why: 'It may not fit', isCertain: false };

const USUAL: ComebackFacts = {
  ...{ guest: { vmid: 101, type: 'lxc' }, ...ct(), sharedStorages: ['san'], backups: [ON_PBS], downServers: [] },
  ...{ hasNodeProgram: true, rights: rights(['VM.Allocate', 'VM.PowerMgmt']) },
};

function inWords(comeback: Comeback): string {
  const source =
    'source' in comeback && (typeof comeback.source === 'object' ? comeback.source.storage : comeback.source);
  return [
    comeback.way,
    'cause' in comeback && comeback.cause,
    source && `from ${source}`,
    'reattached' in comeback && comeback.reattached.length > 0 && `with ${comeback.reattached.join()}`,
    'lacks' in comeback && comeback.lacks.length > 0 && `without ${comeback.lacks.join()}`,
    'whyRoot' in comeback && comeback.whyRoot && 'by root',
    'droppable' in comeback && 'or partly',
    'afterwards' in comeback && `${comeback.server.storage}: ${inWords(comeback.afterwards)}`,
  ]
    .filter(Boolean)
    .join(' ');
}

// biome-ignore format: this is a table
test.each<[string, Partial<ComebackFacts>, string]>([
  ['that HA starts', { ha: 'starts-it', copy: 'replica' }, 'ha from replica'],
  ['that HA keeps', { ha: sure }, 'none ha'],
  ['that HA may keep', { ha: unsure }, 'unknown'],
  ['with a replica', { copy: 'replica' }, 'approval from replica'],
  ['with a replica on a node that lacks something', { copy: 'replica', place: unsure }, 'unknown'],
  ['with a copy by zfs send', { copy: 'sent' }, 'root from sent'],
  ['with a standby that is newer than its backup', { copy: 'standby', sentAt: 2001 }, 'approval from standby'],
  ['with a standby that is not', { copy: 'standby', sentAt: 2000 }, 'approval from pbs'],
  ['with an old standby and no backup', { copy: 'standby', sentAt: 1, backups: [] }, 'approval from standby'],
  ['with a copy by zfs send that is older than its backup', { copy: 'sent', sentAt: 1999 }, 'approval from pbs'],
  ['with shared disks, where the bot has no SSH', { copy: 'shared', hasNodeProgram: false }, 'root from shared'],
  ['with a replica that the token may not start', { copy: 'replica', rights: rights(['VM.Audit']) }, 'root from replica'],
  ['with a backup', {}, 'approval from pbs'],
  ['whose settings cannot be read', { setup: undefined }, 'unknown'],
  ['without a backup', { backups: [] }, 'none no-backup'],
  ['whose backups cannot be listed', { backups: [], areBackupsUnknown: true }, 'unknown'],
  ['whose backup may be another’s', backup({ owner: 'unknown' }), 'none owner from pbs'],
  ['that no node takes', { place: sure }, 'none place'],
  ['that no node takes, and that lacks a disk', { place: sure, ...backup({ missingDisk: 'rootfs' }) }, 'none place'],
  ['that may not fit', { place: unsure }, 'unknown'],
  ['where the bot has no SSH', { hasNodeProgram: false }, 'root from pbs'],
  ['that the token may not restore', { rights: rights(['VM.PowerMgmt']) }, 'root from pbs'],
  ['that the token may restore in its pool', { guest: { vmid: 101, type: 'lxc', pool: 'web' }, rights: rights(['VM.Allocate'], '/pool/web') }, 'approval from pbs'],
  ['where the token’s rights cannot be read', { rights: new Map() }, 'approval from pbs'],
  ['that is privileged', ct({ unprivileged: '0' }), 'root from pbs'],
  ['that was privileged at its backup', archiveOf({ ...CT, unprivileged: '0' }), 'root from pbs'],
  ['with a bind mount', ct({ mp0: '/mnt/a,mp=/a' }), 'root from pbs'],
  ['with a bind mount that is newer than its backup', { ...ct({ mp0: '/mnt/a,mp=/a' }), ...archiveOf(CT) }, 'none lacks from pbs without mp0 /a'],
  ['with an id map', ct({ lxc: 'lxc.idmap: u 0 100000 1000' }), 'root from pbs'],
  ['with a raw line for a device', ct({ lxc: TUN }), 'root from pbs or partly'],
  ['with a raw line that is newer than its backup', { ...ct({ lxc: TUN }), ...archiveOf(CT) }, 'none lacks from pbs without lxc.mount.entry'],
  ['with a USB stick', vm({ usb0: 'host=10c4:ea60' }), 'root from pbs'],
  ['with a disk in no backup', ct({ mp0: 'local:vm-101-disk-1,mp=/a' }), 'none lacks from pbs without mp0 /a'],
  ['that is privileged, with a disk in no backup', ct({ unprivileged: '0', mp0: 'local:vm-101-disk-1,mp=/a' }), 'none lacks from pbs without mp0 /a by root'],
  ['with a raw line and a disk in no backup', ct({ lxc: TUN, mp0: 'local:vm-101-disk-1,mp=/a' }), 'none lacks from pbs without mp0 /a,lxc.mount.entry'],
  ['whose last backup lacked a mount point', backup({ missingMounts: ['mp1'] }), 'none lacks from pbs without mp1'],
  ['whose backup lacks its system disk', { ...vm(), ...backup({ missingDisk: 'scsi0' }) }, 'none lacks from pbs without scsi0'],
  ['whose backup has an empty disk', archiveOf(CT, { disks: [{ key: 'mp3', storage: 'local', size: 1, held: false, rest: '' }] }), 'none lacks from pbs without mp3'],
  ['with only shared disks', ct({ rootfs: SHARED }), 'none all-shared'],
  ['with local and shared disks', vm({ scsi1: SHARED }), 'none partly-shared'],
  ['with local and shared disks, and no backup', { ...vm({ scsi1: SHARED }), backups: [] }, 'none partly-shared'],
  ['with a shared disk that has backup=0', vm({ scsi1: `${SHARED},backup=0` }), 'approval from pbs with scsi1'],
  ['whose backup has another disk in the place of that one', { ...vm({ scsi1: `${SHARED},backup=0` }), ...archiveOf({ ...VM, scsi1: SHARED }) }, 'none partly-shared'],
  ['with a shared mount point in no backup', ct({ mp0: `${SHARED},mp=/a` }), 'none partly-shared'],
  ['with a shared cloud-init drive', vm({ ide2: 'san:vm-101-cloudinit,media=cdrom' }), 'none partly-shared'],
  ['with a shared disk that is unused', vm({ unused0: 'san:vm-101-disk-1' }), 'approval from pbs'],
  ['with a shared ISO image', vm({ ide2: 'san:iso/a.iso,media=cdrom' }), 'approval from pbs'],
  ['below the enforced numbers', { numberRule: { lower: 102, upper: 200, isUnique: false } }, 'none number'],
  ['above the enforced numbers', { numberRule: { lower: 100, upper: 101, isUnique: false } }, 'none number'],
  ['within the enforced numbers', { numberRule: { lower: 101, upper: 102, isUnique: false } }, 'approval from pbs'],
  ['whose number may be used only once', { numberRule: { lower: 100, upper: 200, isUnique: true } }, 'none number'],
  ['with a replica, whatever numbers are enforced', { copy: 'replica', numberRule: { lower: 200, upper: 300, isUnique: true } }, 'approval from replica'],
  ['whose Backup Server comes back', down('pbs', true), 'after pbs: approval from pbs'],
  ['that is privileged, and whose Backup Server comes back', { ...ct({ unprivileged: '0' }), ...down('pbs', true) }, 'after pbs: root from pbs'],
  ['that its Backup Server could not bring back either', { ...vm({ scsi1: SHARED }), ...down('pbs', true) }, 'none partly-shared'],
  ['whose Backup Server stays down', down('pbs', false), 'none server'],
  ['whose Backup Server stays down, with an older backup elsewhere', { backups: [ON_PBS, ON_NAS], ...down('pbs', false) }, 'approval from nas'],
  ['whose Backup Server comes back, with an older backup elsewhere', { backups: [ON_PBS, ON_NAS], ...down('pbs', true) }, 'after pbs: approval from pbs'],
  ['whose older backups only are unreadable', { backups: [ON_PBS, ON_NAS], ...down('nas', true) }, 'approval from pbs'],
  ['whose disks a guest serves that comes back', { ...ct({ rootfs: SHARED }), copy: 'shared', ...down('san', true) }, 'after san: approval from shared'],
  ['whose disks cannot be seen until their server is back', { ...ct({ rootfs: SHARED }), ...down('san', true) }, 'after san: none all-shared'],
  ['under HA whose disks a guest serves that stays down', { ...ct({ rootfs: SHARED }), ha: 'starts-it', ...down('san', false) }, 'none server'],
  ['with only an unused disk on a storage that is down', { ...vm({ unused0: 'san:vm-101-disk-1' }), ...down('san', false) }, 'approval from pbs'],
])('a guest %s', (_, facts, expected) => {
  expect(inWords(judgeComeback({ ...USUAL, ...facts }))).toBe(expected);
});
