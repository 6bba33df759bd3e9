import { test } from 'vitest';
import { storageServerCheck } from '../../../handlers/checks/storage-server.ts';
import { answering, disks, unanswered } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { stop } from './sample-changes.ts';

/** CT 103 robotoff has the address 10.1.0.103, and is shut down. */
const servers = (byStorage: Record<string, string>) =>
  answering({ diskServers: async () => new Map(Object.entries(byStorage)) });
const twoServers = servers({ far: '10.9.0.1', nas: '10.1.0.103' });
const wikiHas = (key: string, volume: string) => disks(117, { rootfs: 'local-zfs:subvol-117-disk-0', [key]: volume });
const serves = (words: RegExp) => [risk('storage-server', 103, 'serves the storage nas', words)];
const NOBODY_HANGS = serves(/\(10\.1\.0\.103\)\.$/);

// biome-ignore format: this is a table
test.each<Row>([
  ['passes a guest that serves none', stop(), NOTHING, servers({ far: '10.9.0.1', nas: 'nas.lan' })],
  ['finds its storage by the address', stop(), NOBODY_HANGS, twoServers],
  ['finds it by the name', stop(), serves(/Robotoff\.lan/), servers({ nas: 'Robotoff.lan' })],
  ['names a guest that has one of its disks there', stop(), serves(/117 wiki will hang/), twoServers, wikiHas('mp0', 'nas:117/vm-117-disk-1.raw,mp=/srv')],
  ['names a guest with a bind mount of it', stop(), serves(/117 wiki will hang/), twoServers, wikiHas('mp0', '/mnt/pve/nas/wiki,mp=/srv')],
  ['names none for an unused disk', stop(), NOBODY_HANGS, twoServers, wikiHas('unused0', 'nas:117/vm-117-disk-1.raw')],
  ['says that it cannot tell', stop(), [note('cannot check')], unanswered('diskServers')],
])('the check storage-server %s', (_name, ...row) => expectFindings(storageServerCheck, ...row));
