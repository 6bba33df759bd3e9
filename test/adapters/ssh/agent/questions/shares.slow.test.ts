import { expect, test } from 'vitest';
import { StorageDriver } from '../../../../src/monitoring/systems/storage-driver.ts';
import { mounted, nodeWith } from '../storage-node.ts';

const titles = (question: string, { facts }: { facts: unknown }) =>
  new StorageDriver('', {}).titles(6, { [`ssh:ovh1/${question}`]: facts });

test('a share without guests is not asked about writes, and one with writable disks refuses none', async () => {
  const answer = await nodeWith({
    stat: 'exit 0',
    '/proc/self/mountinfo': mounted('/mnt/pve/dumps') + mounted('/mnt/pve/nas'),
    '/etc/pve/storage.cfg': 'nfs: nas\n\tserver nas\n\texport /a\n',
    '/etc/pve/lxc/101.conf': 'rootfs: nas:101/a.raw\nmp0: nas:101/missing.raw,mp=/x\n',
    '/mnt/pve/nas/images/101/a.raw': '',
  })('shares');
  expect(answer.facts.mounts.map(({ unwritable }: { unwritable?: number[] }) => unwritable)).toEqual([undefined, []]);
});

test('each mount has its state, its storages and the guests that use it now', async () => {
  const answer = await nodeWith({
    stat: `case "$5" in *nas) why='Stale file handle';; *win) why='Host is down';; '/srv/à la carte') exit 0;; esac
      echo "stat: cannot read file system information for '$5': $why" >&2; exit 1`,
    '/proc/self/mountinfo':
      mounted('/mnt/pve/nas', 'nfs', 'nas:/a', 'rw,soft') +
      mounted('/mnt/pve/win', 'cifs', '//files/a', 'rw,soft,username=hunter2') +
      mounted('/srv/à la carte'),
    '/etc/pve/storage.cfg': [
      'nfs: nas\n\tserver nas\n\texport /a\n',
      'nfs: away\n\tserver nas\n\texport /b\n\tnodes ovh2,ovh1\n',
      'nfs: off\n\tdisable\n\tserver nas\n',
      'nfs: theirs\n\tnodes ovh10\n',
      'dir: dumps\n\tpath /srv/à la carte/dumps\n',
      'dir: local\n\tpath /var/lib/vz\n',
    ].join('\n'),
    '/etc/pve/lxc/101.conf': 'rootfs: local:101/a.raw\nmp0: /srv/à la carte/x,mp=/x\n\n[old]\nrootfs: nas:101/a.raw\n',
    '/etc/pve/qemu-server/200.conf': 'scsi0: nas:200/a.qcow2\nide2: dumps:iso/a.iso,media=cdrom\nunused0: away:b\n',
  })('shares');
  expect(answer.facts.mounts).toMatchObject([
    { path: '/mnt/pve/away', state: 'unmounted', source: 'nas:/b', guests: [] },
    { path: '/mnt/pve/nas', state: 'stale', soft: true, storages: ['nas'], guests: [200] },
    { path: '/mnt/pve/win', state: 'failed', why: 'Host is down', soft: false },
    { path: '/srv/à la carte', state: 'ok', unguarded: ['dumps'], guests: [101] },
  ]);
  expect(JSON.stringify(answer)).not.toContain('hunter2');
  expect(titles('shares', answer)).toHaveLength(3);
});
