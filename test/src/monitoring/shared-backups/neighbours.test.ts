import { expect, test } from 'vitest';
import { AWAY_RECORDS, SET_ASIDE_RECORDS, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import type { GuestHistory } from '../../../../src/core/twins/history.ts';
import { BackupNeighbours } from '../../../../src/monitoring/shared-backups/neighbours.ts';
import { setAside } from '../../../support/commands/set-aside.ts';
import { MAC, OTHER_MAC, plugged, ran, wiki } from '../../core/twins/sample-twins.ts';

/** Each cluster has CT 101 wiki with one MAC address, and backs up to one export under a name of its own. */

const WIKI = { vmid: 101, type: 'lxc', name: 'wiki', node: 'virt1', status: 'running' } as const;
const USUAL = {
  path: '/backups',
  lastSeen: [WIKI] as object[],
  now: [WIKI] as object[],
  isSilent: false,
  history: wiki([ran(0)]) as GuestHistory | undefined,
  /** The storages of its backup jobs, where `own` is that export. */
  jobsTo: ['own'] as string[] | undefined,
};
type Site = Record<string, Partial<typeof USUAL>>;

function neighboursOf(differences: Site, records: readonly { shelf: string }[] = []) {
  const site: Site = { prod: {}, spare: {}, ...differences };
  const of = (name: string) => ({ ...USUAL, ...site[name] });
  const readerOf = (name: string) => ({
    guests: async () => of(name).now,
    guestDetail: async (guest: object) => ({
      networks: [{ name: 'eth0', bridge: 'vmbr0', mac: MAC }],
      volumes: [],
      ...guest,
    }),
  });
  return new BackupNeighbours({
    clusters: Object.keys(site).map((name) => ({ name, reader: () => readerOf(name) })),
    store: { keptRecords: async (shelf: string) => records.filter((one) => one.shelf === shelf) },
    clock: { now: () => 0 },
    historyOf: (name: string) => ({ guests: { 101: of(name).history }, backupWindows: [], windowsSince: 0 }),
    loadMemories: async () => undefined,
    seen: () => ({
      isSilent: (name: string) => of(name).isSilent,
      lastSeen: (name: string) => ({ guests: of(name).lastSeen }),
      backupJobs: (name: string) => of(name).jobsTo?.map((id) => ({ storage: `${name}-${id}` })),
      remoteStorages: (name: string) => [
        { id: `${name}-own`, type: 'nfs', takesBackups: true, settings: { server: 'nas', export: of(name).path } },
        { id: `${name}-second`, type: 'nfs', takesBackups: true, settings: { server: 'nas2', export: of(name).path } },
      ],
    }),
  } as never);
}

const STRANGER = wiki([ran(0)], { network: { ...plugged(OTHER_MAC), readAt: 10 } });
const UNREAD = wiki([ran(0)], { network: undefined });

// biome-ignore format: this is a table
test.each<[string, Site, string | undefined]>([
  ['both clusters write there', {}, 'prod writes, spare writes'],
  ['the other’s jobs write elsewhere', { spare: { jobsTo: ['second'] } }, 'prod writes, spare reads'],
  ['one of its jobs writes there', { spare: { jobsTo: ['second', 'own'] } }, 'prod writes, spare writes'],
  ['its jobs are unknown', { spare: { jobsTo: undefined } }, 'prod writes, spare writes'],
  ['it does not have the storage', { spare: { path: '/other' } }, 'prod writes, spare none'],
  ['its guest has another MAC address', { spare: { history: STRANGER } }, undefined],
  ['it never had the number', { spare: { history: undefined } }, undefined],
  ['the MAC address is unread, and it shares the storage', { spare: { history: UNREAD } }, 'prod writes, spare writes'],
  ['the MAC address is unread, and it shares none', { spare: { history: UNREAD, path: '/other' } }, undefined],
  ['only two others had the number', { prod: { history: undefined }, lab: {} }, 'spare writes, lab writes'],
  ['neither of those has the storage', { prod: { history: undefined }, spare: { path: '/a' }, lab: { path: '/b' } }, undefined],
])('which twins may have made a backup if %s', async (_, site, expected) => {
  const found = await neighboursOf(site).twinsOn('prod', 'prod-own', [101]);
  expect(found[101]?.map(({ cluster, access }) => `${cluster} ${access}`).join(', ')).toBe(expected);
});

test('the twins of a guest are those of its own cluster’s copy, wherever that stands in the config', async () => {
  const found = await neighboursOf({ prod: { history: STRANGER }, lab: {} }).twinsOn('lab', 'lab-own', [101]);
  expect(found[101]?.map(({ cluster }) => cluster)).toEqual(['spare', 'lab']);
});

// biome-ignore format: this is a table
test.each<[string, Site[string], string[]]>([
  ['runs', {}, ['runs']],
  ['has just stopped, beside another guest that runs', { now: [{ ...WIKI, vmid: 100 }, { ...WIKI, status: 'stopped' }] }, ['stopped']],
  ['has just been destroyed', { now: [] }, []],
  ['has just been replaced by a VM', { now: [{ ...WIKI, type: 'qemu' }] }, []],
  ['was never seen there', { lastSeen: [] }, []],
  ['is known to have another MAC address', { history: STRANGER }, []],
  ['is on a node that is down', { now: [{ ...WIKI, status: 'unknown' }] }, ['ran-when-last-seen']],
  ['is in a silent cluster with the same backups', { isSilent: true, history: undefined }, ['ran-when-last-seen']],
  ['is in a silent cluster with other backups', { isSilent: true, history: undefined, path: '/other' }, []],
])('what a plan learns of a namesake that %s', async (_, spare, states) => {
  const find = neighboursOf({ spare, lab: { lastSeen: [] } }).twinFinder('prod');
  const twins = await find({ ...WIKI, network: plugged() });
  expect(twins.map(({ state }) => state)).toEqual(states);
});

test.each([
  ['has left for another cluster', [SET_ASIDE_RECORDS, AWAY_RECORDS], [102]],
  ['waits for its restore', [SET_ASIDE_RECORDS], [101, 102]],
])('which guests of a neighbour are present if one %s', async (_, shelves, vmids) => {
  const asides = [
    setAside({ cluster: 'spare', vmid: 101, isNumberHeld: true }),
    setAside({ cluster: 'spare', vmid: 103, isNumberHeld: true }),
  ];
  const records = shelves.flatMap((shelf) =>
    asides.map((value) => ({ shelf, key: setAsideKey(value), value, run: 'r-1', at: 0 })),
  );
  const neighbours = neighboursOf({ spare: { lastSeen: [WIKI, { ...WIKI, vmid: 102 }] } }, records);
  expect((await neighbours.presentGuestsOn('prod', 'prod-own')).guests.map(({ vmid }) => vmid)).toEqual(vmids);
});
