import { expect, onTestFinished, test, vi } from 'vitest';
import { networkNode } from '../../src/monitoring/systems/network/network-driver.ts';
import { StorageDriver } from '../../src/monitoring/systems/storage-driver.ts';
import { CephDaemons, hasCeph } from './ceph-daemons.ts';

test.skipIf(!hasCeph)(
  'the program of a node reads a real external Ceph with the key of its storage, and tells no key',
  { timeout: 300_000 },
  async () => {
    const daemons = new CephDaemons({ withKeys: true });
    onTestFinished(() => daemons.close());
    await daemons.open();
    const node = networkNode({ programs: { ceph: '/usr/bin/ceph' }, questionWait: 40 });
    const keyring = await daemons.addUser('pve', 'mon', 'profile rbd', 'osd', 'profile rbd');
    const keyOf = (text: string) => /key = (\S+)/.exec(text)![1]!;
    const ask = async (type: 'rbd' | 'cephfs', user: string, key: string) => {
      node.file('/etc/pve/storage.cfg', `${type}: rented\n\tmonhost ${daemons.address}\n\tusername ${user}\n`);
      node.file(`/etc/pve/priv/ceph/rented.${type === 'rbd' ? 'keyring' : 'secret'}`, key);
      const facts = await node.facts('ceph');
      expect(JSON.stringify(facts)).not.toMatch(/AQ[\w+/]{20}/);
      return facts;
    };

    await vi.waitFor(async () => expect(await daemons.ceph('osd stat')).toContain('3 up'), { timeout: 90_000 });
    await daemons.kill('osd.2');
    await daemons.ceph('osd down 2');
    const ceph = new StorageDriver('External Ceph', { 'ssh:ovh1/ceph': await ask('rbd', 'pve', keyring) });
    expect(JSON.stringify(ceph.report?.troubles)).toContain('Down: osd.2 on ovh1.');
    expect(await ask('cephfs', 'pve', `${keyOf(keyring)}\n`)).toMatchObject([{ state: 'ok', storages: ['rented'] }]);

    const blind = await daemons.addUser('blind', 'mon', 'allow command fsid');
    expect(await ask('rbd', 'blind', blind)).toMatchObject([{ state: 'denied', user: 'blind' }]);
    expect(await ask('cephfs', 'pve', keyOf(blind))).toMatchObject([{ state: 'rejected' }]);
    const [broken] = await ask('rbd', 'pve', keyring.replace(keyOf(keyring), keyOf(keyring).slice(0, 30)));
    expect(['failed', 'rejected']).toContain(broken.state);

    await daemons.kill('mon.a');
    expect(await ask('rbd', 'pve', keyring)).toMatchObject([{ state: 'silent' }]);
  },
);
