import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../../src/core/basics/time-units.ts';
import type { Claim } from '../../../../src/core/chat/claims.ts';
import { cardTextAsString, cardTextParts } from '../../../../src/core/text/card-text.ts';
import { type GuestOutcome, type Outcome, outcomeRows } from '../../../../src/core/text/outcome-rows.ts';
import { vmidsIn } from '../../../../src/core/text/parts.ts';

const NAMES = ['wiki', 'shop', 'mail', 'vpn', 'dns', 'erp', 'git', 'pad', 'chat', 'ldap'];
const guest = (vmid: number, outcome: Outcome, more: Partial<GuestOutcome> = {}): GuestOutcome => ({
  guest: { vmid, name: NAMES[vmid - 100] },
  outcome,
  ...more,
});
const alike = (count: number, outcome: Outcome) => Array.from({ length: count }, (_, n) => guest(100 + n, outcome));
const lost = (vmid: number, atMost: number, ifOff?: number) =>
  guest(vmid, { is: 'runs-with-loss', loss: [{ kind: 'loss', vmid, atMost, ifOff }] });
const from = (vmid: number, source: 'backup' | 'replica', age?: number) =>
  guest(vmid, { is: 'will-start', from: source, age });

// biome-ignore format: a table
test.each<[string, GuestOutcome[], string[], string[]?]>([
  ['no guest gives no row', [], []],
  ['guests with one outcome share a row, by their numbers', alike(2, { is: 'stays-down', until: 'pve2' }).toReversed(),
    ['These stay down until pve2 is back: 100 wiki, 101 shop']],
  ['what is down comes before what runs',
    [guest(100, { is: 'runs' }), guest(101, { is: 'stays-down' }), guest(102, { is: 'starting', on: 'pve1' }), guest(103, { is: 'down', since: '07:14' })],
    ['101 shop stays down.', 'Down since 07:14: 103 vpn', '102 mail is starting on pve1.', '100 wiki runs.']],
  ['a long row counts the rest, and Details names all', alike(10, { is: 'down' }),
    ['These are down: 100 wiki, 101 shop, 102 mail, 103 vpn, 104 dns, 105 erp, 106 git, 107 pad and 2 more'],
    ['These are down: 100 wiki, 101 shop, 102 mail, 103 vpn, 104 dns, 105 erp, 106 git, 107 pad, 108 chat, 109 ldap']],
  ['a shared node is named once', alike(2, { is: 'runs', on: 'pve1' }), ['These run on pve1: 100 wiki, 101 shop']],
  ['a few guests are named with their nodes', [guest(100, { is: 'runs', on: 'pve1' }), guest(101, { is: 'runs', on: 'pve3' })],
    ['These run: 100 wiki on pve1, 101 shop on pve3']],
  ['the nodes of many go to Details', [...alike(4, { is: 'runs', on: 'pve1' }), guest(104, { is: 'runs', on: 'pve3' })],
    ['These run: 100 wiki, 101 shop, 102 mail, 103 vpn, 104 dns'],
    ['These run: 100 wiki on pve1, 101 shop on pve1, 102 mail on pve1, 103 vpn on pve1, 104 dns on pve3']],
  ['the worst loss comes first with its guest, and an unknown one is not none',
    [lost(100, 0), guest(101, { is: 'runs-with-loss', loss: [] }), lost(102, 4 * MINUTE), lost(103, 5 * MINUTE), lost(104, 6 * HOUR)],
    ['104 dns runs, and lost up to 6 h of changes.', 'These run, and lost up to 5 min of changes: 103 vpn, 102 mail', '101 shop runs, and may have lost changes.', '100 wiki runs, and lost no saved data.']],
  ['a row has the worse of two figures', [lost(100, 300, 226)], ['100 wiki runs, and lost up to 5 min of changes.'],
    ['If the node was off at once, 100 wiki lost up to 3 min 46 s.']],
  ['a replica that is older than the backups comes before them',
    [from(100, 'backup', 6 * HOUR), from(101, 'backup', 6 * HOUR), from(102, 'replica', 3 * DAY), from(103, 'replica', 19 * MINUTE), guest(104, { is: 'will-start', from: 'shared-storage' }), from(105, 'replica')],
    ['From a replica that is 3 d old: 102 mail', 'From backups that are 6 h old: 100 wiki, 101 shop', 'From a replica that is 19 min old: 103 vpn', 'From a replica of unknown age: 105 erp', 'From shared storage, with nothing missing: 104 dns']],
  ['many different ages take three rows', [9 * DAY, 3 * DAY, DAY, 6 * HOUR, HOUR].map((age, n) => from(100 + n, 'backup', age)),
    ['From a backup that is 9 d old: 100 wiki', 'From a backup that is 3 d old: 101 shop', 'From backups that are up to 1 d old: 102 mail, 103 vpn, 104 dns']],
  ['the error of one guest ends its row', [guest(100, { is: 'did-not-start', on: 'pve1', wasRestored: true }, { cause: 'no such script' })],
    ['100 wiki was restored on pve1, but did not start: no such script']],
  ['causes that differ go to Details', [guest(100, { is: 'did-not-start' }, { cause: 'no script' }), guest(101, { is: 'did-not-start' }, { cause: 'no bridge' })],
    ['These did not start: 100 wiki, 101 shop'], ['100 wiki: no script', '101 shop: no bridge']],
  ['a reason is only in Details, and is said once', alike(2, { is: 'stays-down' }).map((one) => ({ ...one, why: 'It has bind mounts.' })),
    ['These stay down: 100 wiki, 101 shop'], ['100 wiki, 101 shop: It has bind mounts.']],
  ['moves come by what they interrupt',
    [guest(100, { is: 'stays', on: 'pve3' }, { cause: 'pve2 has too little space.' }), guest(101, { is: 'moves', as: 'stopped' }), guest(102, { is: 'moves', as: 'running' }), guest(103, { is: 'moves', as: 'offline', downtime: 30 }), guest(104, { is: 'moves', as: 'offline', downtime: 600 })],
    ['These are offline for up to 10 min while they move: 104 dns, 103 vpn', '102 mail keeps running while it moves.', '101 shop moves, and stays off.', '100 wiki stays on pve3. pve2 has too little space.']],
])('%s', (_, guests, lines, details = []) => {
  const rows = outcomeRows(guests);
  expect(rows.lines.map(cardTextAsString)).toEqual(lines);
  expect(rows.details.map(cardTextAsString)).toEqual(details);
  expect(rows.lines.flatMap(vmidsIn).sort()).toEqual(guests.map((one) => one.guest.vmid).sort());
});

test('a row keeps the claims of all its guests', () => {
  const backup: Claim = { kind: 'usable-backup', vmid: 102, at: 1000 };
  const { lines } = outcomeRows([lost(100, 60), lost(101, 50), { ...from(102, 'backup', HOUR), claims: [backup] }]);
  const claims = lines
    .flatMap(cardTextParts)
    .flatMap((part) => (typeof part !== 'string' && 'claims' in part ? part.claims : []));
  expect(claims).toMatchObject([backup, { vmid: 100, atMost: 60 }, { vmid: 101, atMost: 50 }]);
});
