import { hash } from 'node:crypto';
import { type Call, CT, CT_CONFIG, failing, type Given, VOLUME } from '../scenario.ts';

export const SNAPSHOT = 'root/.zfs/snapshot/s1';
export const volume = (mounted = 'yes', free = 1e9): Given => ({
  datasets: `${VOLUME}\tfilesystem\t1\t1\t${mounted}\t$NODE/root\t${free}\n`,
});
export const storages = (more: string): Given => ({
  'machine/etc/pve/storage.cfg': `dir: dumps\n\tpath $NODE/dumps\n\nzfspool: local-zfs\n\tpool rpool/data\n${more}`,
});

export const FILE_IN_SNAPSHOT: Given = {
  ...volume(),
  ...storages(''),
  snapshots: `${VOLUME}@s1\t1795000000\t1\t1\t7\t0\n`,
  'root/etc/app.conf': 'now\n',
  [`${SNAPSHOT}/etc/app.conf`]: 'old\n',
  // In the sandbox, whoever runs the tests would be root.
  'tools/stat': `/usr/bin/stat "$@" | sed 's/^${process.getuid?.()}:/0:/'`,
  // Nothing is mounted or unpacked on the machine of this test.
  'tools/unshare': failing('not allowed'),
};

export const [vmid, run, path, stamp] = [103, 'run-1', '/etc/app.conf', '20261121T003152Z'];
export const RESTORE: Call = ['file.restore', { vmid, run, path, from: 's1', overwrite: true, stamp }];
const ARCHIVE = Buffer.alloc(1024);
export const UNPACK: Call = [
  'file.unpack',
  { ...RESTORE[1], bytes: 1024, sha256: hash('sha256', ARCHIVE) },
  'run',
  ARCHIVE,
];
export const RECORD = 'nodestate/restores/103-run-1.json';
export const KEPT = `root/etc/app.conf.before-restore-${stamp}`;
export const show = (more = {}): Call => ['file.show', { vmid, path, from: 'live', ...more }];
export const config = (lines: string): Given => ({ [CT]: `${CT_CONFIG}${lines}\n` });
