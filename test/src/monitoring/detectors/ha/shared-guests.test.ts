import { expect, test } from 'vitest';
import type { HaContext } from '../../../../../src/monitoring/detectors/ha/memory.ts';
import { lossOnSharedDisks, noteSharedDisks } from '../../../../../src/monitoring/detectors/ha/shared-guests.ts';

const SHARED = { rootfs: 'ceph:vm-104-disk-0,size=8G' };
const MIXED = { ...SHARED, mp0: 'local-zfs:subvol-104-disk-0,mp=/data,size=8G' };
const [NOTHING, UNKNOWN] = [[0, 0], null];

// biome-ignore format: this is a table
test.each<[string, unknown, before: object[], during: object[]]>([
  ['with all disks on shared storage has lost nothing', NOTHING, [SHARED], []],
  ['with a local disk too has an unknown loss', UNKNOWN, [MIXED], []],
  ['that has got a local disk since has an unknown loss', UNKNOWN, [SHARED, MIXED], []],
  ['with a folder of its node has an unknown loss', UNKNOWN, [{ ...SHARED, mp0: '/srv/data,mp=/data' }], []],
  ['whose config was never read has an unknown loss', UNKNOWN, [], []],
  ['that was restored to shared storage has an unknown loss', UNKNOWN, [MIXED], [SHARED]],
])('a recovered guest %s', (_name, seconds, before, during) => {
  const storages = { ceph: { shared: true }, 'local-zfs': { shared: false, type: 'zfspool' } };
  const context = { memory: { nodes: { pve1: {}, pve2: {} } }, world: { storages } } as unknown as HaContext;
  for (const config of before) noteSharedDisks(context, '/nodes/pve2/lxc/104/config', config);
  Object.assign(context.memory.nodes, { pve2: { open: { guests: [{ vmid: 104 }] } } });
  for (const config of during) noteSharedDisks(context, '/nodes/pve1/lxc/104/config', config);

  const byReplica = { basis: 'no replication job', lastAlive: 0, seconds: null };
  expect(lossOnSharedDisks(context.memory, 104, 'pve1', byReplica).seconds).toEqual(seconds);
});
