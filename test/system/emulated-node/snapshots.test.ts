import { expect, test } from 'vitest';
import { NODE_VERBS } from '../../../src/core/verbs/index.ts';
import { gist } from '../../adapters/ssh/agent/recordings.ts';
import { container } from './container.ts';
import { machine } from './machine.ts';
import { record } from './record.ts';
import { becomeReplica, DAILY, MIB, replicated, withFragilePool } from './zfs.ts';

const twoPools = (vmid: number) =>
  container(vmid, { system: 'none', mounts: [`tank:subvol-${vmid}-disk-0,mp=/srv/data`] });

/** What the bot understands of the node's answer, which is recorded too. */
async function listed(name: string, vmid: number) {
  return NODE_VERBS['zfs.snapshots'].schema.parse(gist(await record(`zfs/${name}`, 'zfs.snapshots', { vmid })));
}

test('snapshots come oldest first, with who made them and whether Proxmox knows them', async () => {
  const { dataset } = await container(301, { system: 'none' });
  await machine.sh(`
    for name in before-update ${DAILY} ${replicated(301)} vzdump; do zfs snapshot ${dataset}@$name; done
    printf '\\n[before-update]\\nsnaptime: 1798224000\\n' >> /etc/pve/lxc/301.conf`);
  expect(await listed('kinds-of-snapshots', 301)).toMatchObject({
    here: true,
    volumes: [{ dataset, storage: 'local-zfs', role: 'rootfs' }],
    snapshots: [
      { name: 'before-update', class: 'manual', hidden: false },
      { name: DAILY, class: 'autosnap', hidden: true },
      { name: replicated(301), class: 'replication', hidden: true },
      { name: 'vzdump', class: 'vzdump', hidden: true },
    ],
  });
});

test('two volumes of one name on two pools are each their own disk', async () => {
  const { dataset } = await twoPools(302);
  await machine.sh(`zfs snapshot ${dataset}@of-root; zfs snapshot tank/subvol-302-disk-0@of-data`);
  const { volumes, snapshots } = await listed('two-pools-one-name', 302);
  expect(volumes).toMatchObject([
    { dataset, storage: 'local-zfs', role: 'rootfs' },
    { dataset: 'tank/subvol-302-disk-0', storage: 'tank', role: 'mp0' },
  ]);
  expect(snapshots.map(({ name, role }) => `${name} ${role}`).sort()).toEqual(['of-data mp0', 'of-root rootfs']);
});

test('a copy that sorts before the disk is not taken for it', async () => {
  const { dataset } = await container(303, { system: 'none' });
  await machine.sh(`
    zfs create -p rpool/backup
    zfs snapshot ${dataset}@sent
    zfs send ${dataset}@sent | zfs recv rpool/backup/subvol-303-disk-0`);
  const { volumes } = await listed('copy-that-sorts-first', 303);
  expect(volumes.filter(({ role }) => role === 'rootfs')).toMatchObject([{ dataset }]);
});

test('a snapshot with a blank in its name is listed', async () => {
  const { dataset } = await container(304, { system: 'none' });
  await machine.sh(`zfs snapshot '${dataset}@before upgrade'`);
  expect((await listed('name-with-blank', 304)).snapshots).toMatchObject([{ name: 'before upgrade', hidden: true }]);
});

test('space that two snapshots share is told, though neither has it as its own', async () => {
  const { dataset, root } = await container(305, { system: 'none' });
  await machine.sh(`
    head -c 20M /dev/urandom > ${root}/export
    zfs snapshot ${dataset}@first
    zfs snapshot ${dataset}@second
    rm ${root}/export`);
  await machine.until(`zpool sync; [ $(zfs get -Hp -o value refer ${dataset}) -lt ${MIB} ]`);
  const { volumes, snapshots } = await listed('shared-space', 305);
  expect(snapshots.map(({ used }) => used! < MIB)).toEqual([true, true]);
  expect(volumes[0]!.usedBySnapshots).toBeGreaterThanOrEqual(20 * MIB);
});

test('the replica of a guest of another node is listed, on both pools', async () => {
  const { dataset } = await twoPools(306);
  await becomeReplica(306, [dataset, 'tank/subvol-306-disk-0']);
  expect(await listed('replica', 306)).toMatchObject({
    here: false,
    volumes: [{ storage: 'local-zfs' }, { storage: 'tank' }],
    snapshots: [{ class: 'replication' }, { class: 'replication' }],
  });
});

test('a guest that has nothing here has no volumes', async () => {
  expect(await listed('nothing-here', 399)).toMatchObject({ here: false, volumes: [], snapshots: [] });
});

test('what is on a suspended pool is unknown, and guests of other pools are served as before', async () => {
  await withFragilePool('frail', async (suspend) => {
    await container(307, { system: 'none', mounts: ['frail:subvol-307-disk-0,mp=/srv/data'] });
    const other = await container(308, { system: 'none' });
    await machine.sh(`zfs snapshot frail/subvol-307-disk-0@${DAILY}; echo here > ${other.root}/note`);
    await suspend();

    for (const [verb, args] of [
      ['zfs.snapshots', {}],
      ['file.versions', { path: '/srv/data/orders.csv' }],
      ['ct.quota', { disk: 'mp0', mib: 512 }],
    ] as const)
      expect(gist(await record(`zfs/suspended-${verb}`, verb, { vmid: 307, ...args })), verb).toMatchObject({
        kind: 'unavailable',
        why: expect.stringMatching(/frail.*suspended/i),
      });
    expect(await machine.ask('file.show', { vmid: 308, path: '/note', from: 'live' })).toMatchObject({
      text: 'here\n',
    });
  });
});
