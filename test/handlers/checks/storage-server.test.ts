import { test } from 'vitest';
import { storageServerCheck } from '../../../handlers/checks/storage-server.ts';
import { backupJob } from '../../support/commands/fake-cluster-reader.ts';
import { answering, disks, guest, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { destroy, stop } from './sample-changes.ts';

/** CT 103 robotoff has the address 10.1.0.103, and is shut down. */
const servers = (byStorage: Record<string, string>) =>
  answering({ diskServers: async () => new Map(Object.entries(byStorage)) });
const twoServers = servers({ far: '10.9.0.1', nas: '10.1.0.103' });
const wikiHas = (key: string, volume: string) => disks(117, { rootfs: 'local-zfs:subvol-117-disk-0', [key]: volume });
const serves = (words: RegExp) => [risk('storage-server', 103, 'serves the storage nas', words)];
const NOBODY_HANGS = serves(/\(10\.1\.0\.103\)\.$/);

const servesBackups = (vmid = 103) =>
  world({
    backupJobs: [backupJob('nightly', [103, 117])],
    storageServers: [
      { storage: 'backups', host: 'pbs', node: 'ovh1', guest: { vmid, type: 'lxc', name: 'pbs', status: 'running' } },
    ],
  });

// biome-ignore format: this is a table
test.each<Row>([
  ['passes a guest that serves none', stop(), NOTHING, servers({ far: '10.9.0.1', nas: 'nas.lan' })],
  ['finds its storage by the address', stop(), NOBODY_HANGS, twoServers],
  ['finds it by the name', stop(), serves(/Robotoff\.lan/), servers({ nas: 'Robotoff.lan' })],
  ['names a guest that has one of its disks there', stop(), serves(/117 wiki will hang/), twoServers, wikiHas('mp0', 'nas:117/vm-117-disk-1.raw,mp=/srv')],
  ['names a guest with a bind mount of it', stop(), serves(/117 wiki will hang/), twoServers, wikiHas('mp0', '/mnt/pve/nas/wiki,mp=/srv')],
  ['names none for an unused disk', stop(), NOBODY_HANGS, twoServers, wikiHas('unused0', 'nas:117/vm-117-disk-1.raw')],
  ['names the guests whose backups it serves', stop(), [risk('storage-server', 103, /away, the backups of 117 wiki there cannot be read/)], servesBackups()],
  ['says what a destroy takes along', destroy(), [risk('storage-server', 103, /117 wiki there .* lost if they lie on its disks/)], servesBackups()],
  ['names a stopped guest whose disk a destroy takes', destroy(), serves(/disks of 117 wiki there are gone/), twoServers, wikiHas('mp0', 'nas:117/vm-117-disk-1.raw,mp=/srv'), guest(117, { status: 'stopped' })],
  ['passes a guest beside the one that serves backups', stop(), NOTHING, servesBackups(110)],
  ['says that it cannot tell', stop(), [note('cannot check')], unanswered('diskServers')],
])('the check storage-server %s', (_name, ...row) => expectFindings(storageServerCheck, ...row));
