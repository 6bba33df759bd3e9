import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addingStorage, expectAnswer, expectFacts, removingStorage, until } from './asking.ts';
import { machine } from './machine.ts';

/** Storage that is not ZFS. Its servers run on the node itself, on loopback. */

describe('a thin pool', () => {
  const pool = (facts: object) => ({ thin: [{ group: 'thin', name: 'data', size: 16 * 2 ** 20, ...facts }] });
  const write = (mib: number) => `dd if=/dev/zero of=/dev/thin/vm-710-disk-0 bs=1M count=${mib} oflag=direct`;

  beforeAll(() =>
    machine.sh(`truncate -s 64M /var/tmp/thin.img
      vgcreate thin $(losetup --find --show /var/tmp/thin.img)
      lvcreate --type thin-pool --size 16M --monitor n --name data thin
      lvchange --errorwhenfull y thin/data
      lvcreate --thin --virtualsize 32M --monitor n --name vm-710-disk-0 thin/data`),
  );
  afterAll(() =>
    machine.sh(
      'vgremove -ff thin; losetup --detach $(losetup -nO NAME --associated /var/tmp/thin.img); rm /var/tmp/thin.img',
    ),
  );

  test('tells how full it is, and that it has run out of space', async () => {
    await machine.sh(write(14));
    await expectFacts('lvm/thin-nearly-full', 'lvm', {}, pool({ health: '-', data: 87.5 }));
    await machine.sh(`! ${write(20)}`);
    await expectFacts('lvm/thin-full', 'lvm', {}, pool({ health: 'D', data: 100 }));
  });

  test('has no figures while it is not active', async () => {
    await machine.sh('vgchange --activate n thin');
    const { thin } = await expectFacts('lvm/thin-inactive', 'lvm', {}, pool({}));
    expect(thin[0]).not.toHaveProperty('data');
  });
});

describe('an iSCSI volume with two paths', () => {
  const TARGET = 'iqn.2020-01.org.example:san';
  const PORTALS = ['127.0.0.2', '127.0.0.3'];
  const MULTIPATH = `
defaults {
  find_multipaths no
  user_friendly_names yes
  polling_interval 1
  no_path_retry queue
  fast_io_fail_tmo 2
}
blacklist {
  device {
    vendor QEMU
    product .*
  }
}`;
  const paths = (...kernel: string[]) => ({
    maps: [{ queueing: 'on', paths: kernel.map((state) => ({ kernel: state })) }],
  });
  const pathsAre = (state: string, count: number) =>
    until(`[ $(multipathd show paths raw format '%t %T' | grep -c '${state}') = ${count} ]`);
  const cut = (portal: string) => `nft add rule ip san input ip daddr ${portal} tcp dport 3260 reject with tcp reset
    ss --kill dst ${portal} || true`;

  beforeAll(() =>
    machine.sh(`truncate -s 64M /var/tmp/san.img
      echo '${MULTIPATH}' > /etc/multipath.conf
      nft 'add table ip san; add chain ip san input { type filter hook input priority 0; }'
      systemctl start tgt iscsid multipathd
      tgtadm --op new --mode target --tid 1 --targetname ${TARGET}
      tgtadm --op new --mode logicalunit --tid 1 --lun 1 --backing-store /var/tmp/san.img
      tgtadm --op bind --mode target --tid 1 --initiator-address ALL
      for portal in ${PORTALS.join(' ')}; do iscsiadm -m node -T ${TARGET} -p $portal -o new; done
      for setting in noop_out_interval=2 noop_out_timeout=5; do
        iscsiadm -m node -o update -n "node.conn[0].timeo.\${setting%=*}" -v \${setting#*=}
      done
      iscsiadm -m node --login
      ${pathsAre('active ready', 2)}
      ${until('[ -e /dev/mapper/mpatha ]')}
      vgcreate san /dev/mapper/mpatha`),
  );
  afterAll(() =>
    machine.sh(`set +e
      nft delete table ip san
      multipathd disablequeueing maps; multipath -F
      iscsiadm -m node --logout; iscsiadm -m node -o delete
      tgtadm --op delete --mode target --tid 1 --force
      systemctl stop multipathd.socket multipathd iscsid.socket iscsid tgt
      rm /var/tmp/san.img /etc/multipath.conf`),
  );

  test('is healthy', async () => {
    const sessions = PORTALS.map((portal) => ({ target: TARGET, portal, state: 'LOGGED_IN' }));
    await expectFacts('iscsi/healthy', 'iscsi', {}, { sessions: expect.arrayContaining(sessions) });
    await expectFacts('multipath/healthy', 'multipath', {}, paths('active', 'active'));
    await expectFacts('lvm/san', 'lvm', {}, { groups: [{ name: 'san', missing: 0 }], thin: [] });
  });

  test('is among the disks, each with its serial number, and none of them sleeps', async () => {
    const { disks } = await expectFacts('disks/all', 'disks', {}, {});
    expect(disks.filter(({ serial }: { serial?: string }) => serial?.includes('beaf11'))).toHaveLength(2);
    await expectFacts('asleep/none', 'asleep', {}, { asleep: [] });
  });

  test('loses one path', async () => {
    await machine.sh(`${cut(PORTALS[1]!)}\n${pathsAre('failed faulty', 1)}`);
    const { maps } = await expectFacts('multipath/one-path-lost', 'multipath', {}, {});
    expect(maps[0].paths.map(({ kernel }: { kernel: string }) => kernel).sort()).toEqual(['active', 'failed']);
    const { sessions } = await expectFacts('iscsi/one-path-lost', 'iscsi', {}, {});
    const loggedIn = sessions.filter(({ state }: { state: string }) => state === 'LOGGED_IN');
    expect(loggedIn).toMatchObject([{ portal: PORTALS[0] }]);
  });

  test('loses both: LVM hangs in the kernel, and multipath still answers', async () => {
    await machine.sh(`${cut(PORTALS[0]!)}\n${pathsAre('failed faulty', 2)}`);
    await expectAnswer('lvm/all-paths-lost', 'lvm', {}, { state: 'hangs' });
    await expectFacts('multipath/all-paths-lost', 'multipath', {}, paths('failed', 'failed'));
  });

  test('is unknown without multipathd', async () => {
    await machine.sh(`nft flush chain ip san input
      ${pathsAre('active ready', 2)}
      systemctl stop multipathd.socket multipathd`);
    await expectAnswer('multipath/stopped', 'multipath', {}, { state: 'failed' });
  });
});

describe('an NFS storage', () => {
  const share = (state: string) => ({
    mounts: [{ path: '/mnt/pve/nas', source: '127.0.0.4:/srv/export', state, soft: false, storages: ['nas'] }],
  });

  beforeAll(() => machine.sh(addingStorage('nfs: nas', 'server 127.0.0.4', 'export /srv/export', 'path /mnt/pve/nas')));
  afterAll(() =>
    machine.sh(`set +e; nft delete table ip nas
      umount --lazy /mnt/pve/nas; exportfs -ua; systemctl stop nfs-server
      ${removingStorage('nfs: nas')}`),
  );

  test('is missed while it is not mounted', async () => {
    await expectFacts('shares/unmounted', 'shares', {}, share('unmounted'));
  });

  test('answers once it is mounted', async () => {
    await machine.sh(`mkdir -p /srv/export /mnt/pve/nas
      systemctl start nfs-server
      exportfs -o rw,fsid=7,no_subtree_check 127.0.0.0/8:/srv/export
      mount -t nfs -o vers=3,nolock,timeo=20 127.0.0.4:/srv/export /mnt/pve/nas`);
    await expectFacts('shares/healthy', 'shares', {}, share('ok'));
  });

  test('hangs when its server is silent', async () => {
    await machine.sh(`nft 'add table ip nas; add chain ip nas input { type filter hook input priority 0; }'
      nft add rule ip nas input ip daddr 127.0.0.4 drop`);
    await expectFacts('shares/hangs', 'shares', {}, share('hangs'));
  });
});
