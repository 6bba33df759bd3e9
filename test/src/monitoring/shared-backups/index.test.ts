import { expect, test } from 'vitest';
import { AWAY_RECORDS, SET_ASIDE_RECORDS, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import type { GuestHistory } from '../../../../src/core/twins/history.ts';
import { withBackupOwners } from '../../../../src/monitoring/shared-backups/index.ts';
import { setAside } from '../../../support/commands/set-aside.ts';
import { ran, wiki } from '../../core/twins/sample-twins.ts';

/** Each cluster has CT 101 wiki, and all back up to one export. It has one backup, which the first cluster lists. */

const WIKI = { vmid: 101, type: 'lxc', name: 'wiki', node: 'virt1', status: 'running' };
const BACKUP = { volid: 'nas:backup/vzdump-lxc-101-a.tar', storage: 'nas', vmid: 101, at: 500, content: 'backup' };
const LIST = '/nodes/virt1/storage/nas/content?content=backup';
const TWINS = { prod: wiki([ran(0)]), spare: wiki([ran(0)]) };
const UNKNOWN = { prod: undefined, spare: undefined };

function firstCluster(histories: Record<string, GuestHistory | undefined>, notes = 'wiki', records: object[] = []) {
  const backups = async () => [{ ...BACKUP, notes }];
  const reader = (name: string) => ({
    ...{ name, guests: async () => [WIKI], guestTemplates: async () => [] },
    ...{ backups, storedBackups: backups, contents: backups },
  });
  const observe = async (endpoint: string) => ({ endpoint, status: 200, data: [BACKUP] });
  const [first] = withBackupOwners({
    clusters: Object.keys(histories).map((name) => ({ name, observe, reader: () => reader(name) })),
    store: { keptRecords: async (shelf: string) => records.filter((one) => Reflect.get(one, 'shelf') === shelf) },
    clock: { now: () => 0 },
    historyOf: (name: string) => ({ guests: { 101: histories[name] }, backupWindows: [], windowsSince: 0 }),
    loadMemories: async () => undefined,
    seen: () => ({
      isSilent: () => false,
      lastSeen: () => ({ guests: [WIKI] }),
      backupJobs: () => [{ storage: 'nas' }],
      remoteStorages: () => [{ id: 'nas', type: 'nfs', takesBackups: true, settings: { server: 'nas', export: '/b' } }],
    }),
  } as never);
  return first!;
}

const away = setAside({ cluster: 'spare', vmid: 101, isNumberHeld: true });
const AWAY = [
  { shelf: SET_ASIDE_RECORDS, key: setAsideKey(away), value: away, run: 'r', at: 0 },
  { shelf: AWAY_RECORDS, key: setAsideKey(away), value: { until: away.until }, run: 'r', at: 0 },
];

// biome-ignore format: this is a table
test.each<[string, Parameters<typeof firstCluster>, string | undefined, string | undefined]>([
  ['of a namesake in another cluster is in doubt', [UNKNOWN], 'unknown', undefined],
  ['is the guest’s own once that namesake is set aside', [UNKNOWN, 'wiki', AWAY], undefined, undefined],
  ['that this twin has made is its own, and says so', [TWINS, 'wiki prod'], undefined, 'here'],
  ['that the other twin has made is not', [TWINS, 'wiki spare'], 'another-cluster', 'there'],
])('a backup %s', async (_, site, owner, maker) => {
  const [backup] = await firstCluster(...site).reader().storedBackups('virt1', 'nas');
  expect([backup?.owner, backup?.twin?.maker]).toEqual([owner, maker]);
});

test('a list of backups for monitoring comes with the twins of its guests, if there are any', async () => {
  const twins = { 101: [{ cluster: 'prod' }, { cluster: 'spare' }] };
  expect(await firstCluster(TWINS).observe(LIST)).toMatchObject({ twins });
  expect(await firstCluster(UNKNOWN).observe(LIST)).not.toHaveProperty('twins');
});

test('only a site with several clusters looks for twins', () => {
  expect(firstCluster(TWINS).reader().twinsOf).toBeDefined();
  expect(firstCluster({ prod: TWINS.prod }).reader().twinsOf).toBeUndefined();
});
