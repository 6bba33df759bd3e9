import { test } from 'vitest';
import { oldAccessCheck } from '../../../handlers/checks/old-access.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { grantEntry, granted } from '../../support/commands/fake-access.ts';
import { backup, NOW, prunable } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes, helloWithoutVms, zfsOf, zfsSnapshot } from '../../support/commands/fake-nodes.ts';
import { around, guest, off, ssh, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { create, destroy, recover, replace, restore, rollback } from './sample-changes.ts';

/** The snapshot of the rollback is five hours old, and Proxmox knows its time to the second. */
const TAKEN = NOW - 5 * 3_600_000;
const [BEFORE, AFTER] = [TAKEN - 60_000, TAKEN + 60_000];
type Write = readonly [at: number, grant: Partial<Grant> | 'revoked'];

function history(writes: readonly Write[], common: Partial<Grant> = {}, setAside: readonly object[] = []) {
  const records = writes.map(([at, grant]) => {
    const entry = grantEntry(granted({ until: undefined, ...common, ...(grant === 'revoked' ? {} : grant) }));
    return { ...entry, at, value: grant === 'revoked' ? null : entry.value };
  });
  const entries = async (shelf: string) => (shelf === 'set-aside' ? setAside.map((value) => ({ value }) as never) : []);
  return around({ kept: { entries, entry: async () => undefined, history: async () => records } });
}

const held = (from: number, until: number, grant: Partial<Grant> = {}) =>
  history(
    [
      [from, {}],
      [until, 'revoked'],
    ],
    grant,
  );
const changed = (old: Partial<Grant>, now: Partial<Grant>) =>
  history([
    [BEFORE, old],
    [AFTER, now],
  ]);
const CHECKED = note('closes ended access again');
const BACK = risk('access-returns', 103, 'come back', '[alice]');
const LOST = risk('access-lost', 103, '[alice]');
const [EARLY, LATE] = [{ until: '20270101T000000Z' }, { until: '20270201T000000Z' }];
const replicas = (...hours: number[]) =>
  ssh({ zfsSnapshots: async () => zfsOf(hours.map((age) => zfsSnapshot('__replicate_103-0_1__', age))) });
const VOLID = 'backups:backup/vzdump-lxc-103-2026_11_15-09_02_11.tar.zst';
const backedUp = world({
  backups: [backup(103, 1), { vmid: 103, volid: VOLID, storage: 'backups', at: TAKEN / 1000, size: 1 }],
});
const copyOf103 = restore({ backup: VOLID });
const allows = (more = {}) =>
  ssh({
    hello: async (node) => ({ ...(await helloWithoutVms(node)), ...more }),
    zfsSnapshots: fakeNodes([]).zfsSnapshots,
  });
const EXPIRED = { until: '20261115T120000Z' };
function lastSeen(account: object) {
  const users = [{ name: granted().user, locked: true, keys: [], ...account }];
  return ssh({ sightings: { all: async () => new Map([[103, { at: NOW, users }]]) } as never });
}
const KEPT = {
  ...{ cluster: 'off', vmid: 103, type: 'lxc', name: 'robotoff', node: 'ovh2', digest: 'd', until: TAKEN / 1000 },
  ...{ addresses: [], volumes: [], isNumberHeld: false, mayGoHome: false },
};
const backToKept = { kind: 'other', vmid: 103, backTo: { node: 'ovh2', digest: 'd' }, does: [], countsAs: [] } as const;
const UNCHECKED = [risk('access-returns', 150), note('cannot check', 'does not allow SSH access in 150')];

// biome-ignore format: this is a table
test.each<Row>([
  ['says nothing of access that has not changed', rollback(), NOTHING, history([[BEFORE, {}]])],
  ['warns of access that was removed since', rollback(), [BACK, CHECKED], held(BEFORE, AFTER)],
  ['names sudo that returns to a privileged container', rollback(), [BACK, risk('privileged-root', 103), CHECKED], held(BEFORE, AFTER, { sudo: true }), guest(103, { unprivileged: false })],
  ['does not name other access there', rollback(), [BACK, CHECKED], held(BEFORE, AFTER), guest(103, { unprivileged: false })],
  ['says who had sudo', rollback(), [risk('access-returns', 103, 'alice (sudo)'), CHECKED], held(BEFORE, AFTER, { sudo: true })],
  ['does not where it ended with the second of the snapshot', rollback(), NOTHING, held(BEFORE, TAKEN)],
  ['warns where it ended a millisecond later', rollback(), [BACK, CHECKED], held(BEFORE, TAKEN + 1)],
  ['warns where it began within that second', rollback(), [BACK, CHECKED], held(TAKEN + 999, AFTER)],
  ['does not where it began with the next', rollback(), NOTHING, held(TAKEN + 1000, AFTER)],
  ['does not of a key that has expired by itself', rollback(), NOTHING, held(BEFORE, AFTER, { until: '20261115T120000Z' })],
  ['warns of its sudo, which has no end', rollback(), [risk('access-returns', 103, 'alice (sudo)'), CHECKED], held(BEFORE, AFTER, { ...EXPIRED, sudo: true })],
  ['warns of the keys that were added to its account', rollback(), [BACK, CHECKED], held(BEFORE, AFTER, EXPIRED), lastSeen({ keys: [{ ours: false }] })],
  ['warns of its password', rollback(), [BACK, CHECKED], held(BEFORE, AFTER, EXPIRED), lastSeen({ locked: false })],
  ['warns where that account was deleted', rollback(), [BACK, CHECKED], held(BEFORE, AFTER, EXPIRED), lastSeen({ name: 'other' })],
  ['does not where it has nothing else', rollback(), NOTHING, held(BEFORE, AFTER, EXPIRED), lastSeen({})],
  ['does not take a grant that has run out for one that is lost', rollback(), NOTHING, history([[AFTER, EXPIRED]])],
  ['knows a guest with a new MAC address by its marks', rollback(), [BACK, CHECKED], held(BEFORE, AFTER, { identity: 'other' }), lastSeen({ note: `bascule=${granted().id}` })],
  ['warns of going back to kept disks', backToKept, [BACK, CHECKED], history([[BEFORE, {}], [AFTER, 'revoked']], {}, [KEPT])],
  ['goes by the time of those disks', backToKept, NOTHING, history([[AFTER, {}], [AFTER + 1, 'revoked']], {}, [KEPT])],
  ['does not of an earlier guest with the number', rollback(), NOTHING, held(BEFORE, AFTER, { identity: 'other' })],
  ['does not of another guest', rollback(), NOTHING, held(BEFORE, AFTER, { vmid: 110 })],
  ['takes a snapshot without a time for one of any moment', rollback(), [BACK, CHECKED], held(AFTER, AFTER + 1), unanswered('snapshots')],
  ['knows that access from the second of the snapshot stays', rollback(), NOTHING, history([[TAKEN, {}]])],
  ['warns that later access can be lost', rollback(), [LOST, CHECKED], history([[TAKEN + 1, {}]])],
  ['does not of that to a namesake in another cluster', rollback(), NOTHING, history([[AFTER, { cluster: 'lab' }]])],
  ['does not of that to an earlier guest', rollback(), NOTHING, history([[AFTER, { identity: 'other' }]])],
  ['warns that sudo comes back', rollback(), [BACK, CHECKED], changed({ sudo: true }, {})],
  ['warns that sudo is lost', rollback(), [LOST, CHECKED], changed({}, { sudo: true })],
  ['warns that a removed key comes back', rollback(), [BACK, CHECKED], changed({ fingerprints: ['a', 'b'] }, { fingerprints: ['a'] })],
  ['warns that a later end comes back', rollback(), [BACK, CHECKED], changed(LATE, EARLY)],
  ['warns that access without an end comes back', rollback(), [BACK, CHECKED], changed({}, LATE)],
  ['says nothing where the end is the same', rollback(), NOTHING, changed(LATE, LATE)],
  ['warns both ways where the account has another owner', rollback(), [BACK, risk('access-lost', 103, '[bob]'), CHECKED], changed({}, { person: 'bob' })],
  ['goes by the time of the replica in a recovery', recover(), [BACK, CHECKED], held(BEFORE, AFTER), replicas(5)],
  ['says nothing where the replica is newer', recover(), NOTHING, held(BEFORE, AFTER), replicas(1)],
  ['says nothing where the disks are shared', recover(), NOTHING, held(BEFORE, AFTER), replicas()],
  ['does not take unread replicas for none', recover(), [BACK, CHECKED], held(BEFORE, AFTER)],
  ['goes by the cluster where the card of the guest is unknown', recover(), NOTHING, held(BEFORE, AFTER, { cluster: 'lab' })],
  ['warns of a restore in place', replace({ vmid: 103, backup: VOLID }), [BACK, CHECKED], backedUp, held(BEFORE, AFTER)],
  ['goes by the time of that backup', replace({ vmid: 103, backup: VOLID }), NOTHING, backedUp, held(AFTER, AFTER + 1)],
  ['warns that a copy gets the keys of its original', copyOf103, [risk('access-returns', 150, 'nobody granted'), CHECKED], backedUp, history([[BEFORE, {}]])],
  ['says whose keys a clone gets', create({ original: 103 }), [risk('access-returns', 150, 'nobody granted them here: alice'), CHECKED], history([[BEFORE, {}]])],
  ['promises no check of a VM that the node does not allow', create({ original: 103, type: 'qemu' }), UNCHECKED, history([[BEFORE, {}]])],
  ['promises one of a VM that it allows', create({ original: 103, type: 'qemu' }), [risk('access-returns', 150), CHECKED], history([[BEFORE, {}]]), allows({ vms: ['150'] })],
  ['promises none of a container outside its numbers', create({ original: 103 }), UNCHECKED, history([[BEFORE, {}]]), allows({ vmids: ['100-120'] })],
  ['does not for a copy that is destroyed again', [copyOf103, destroy({ vmid: 150 })], NOTHING, backedUp, history([[BEFORE, {}]])],
  ['says nothing where sudo stays', rollback(), NOTHING, changed({ sudo: true }, { sudo: true })],
  ['warns although another guest is destroyed', [rollback(), destroy({ vmid: 110 })], [BACK, CHECKED], held(BEFORE, AFTER)],
  ['does not take one account of a person for another', rollback(), [LOST, CHECKED], history([[BEFORE, {}], [AFTER, { user: 'second' }]])],
  ['warns that it is lost in a recovery', recover(), [LOST, CHECKED], history([[AFTER, {}]]), replicas(5), off('ovh1')],
  ['calls a guest that gets its own number back no copy', restore({ vmid: 103, backup: VOLID }), [BACK, CHECKED], backedUp, held(BEFORE, AFTER)],
  ['says nothing of another guest where the card is unknown', recover(), NOTHING, held(BEFORE, AFTER, { vmid: 110 })],
  ['does not take the access to its original for that to a copy', copyOf103, NOTHING, backedUp, history([[AFTER, {}]])],
  ['says nothing of a new guest', create({ vmid: 103 }), NOTHING, history([[AFTER, {}]])],
  ['warns that an end is brought forward', rollback(), [LOST, CHECKED], changed(EARLY, LATE)],
  ['takes a backup without a time for one of any moment', replace({ vmid: 103, backup: VOLID }), [BACK, CHECKED], backedUp, unanswered('backups'), held(AFTER, AFTER + 1)],
  ['goes by the card in the backup, also for access that was granted in another cluster', copyOf103, [risk('access-returns', 150), CHECKED], backedUp, history([[BEFORE, { cluster: 'lab' }]])],
  ['names people in the order of their ids', rollback(), [risk('access-lost', 103, '[alice,bob]'), CHECKED], history([[AFTER, { person: 'bob', user: 'bob' }], [AFTER, {}]])],
  ['says of each person whether that had sudo', rollback(), [risk('access-lost', 103, ': alice, bob (sudo).'), CHECKED], history([[AFTER, {}], [AFTER, { person: 'bob', user: 'bob', sudo: true }], [AFTER, { person: 'bob', user: 'bob2' }]])],
  ['warns that access is lost where the backup is of another guest', replace({ backup: VOLID }), [risk('access-lost', 110), CHECKED], backedUp, history([[BEFORE, { vmid: 110, identity: 'BC:24:11:00:01:10' }]])],
  ['does not take the old access to a replaced guest for that on the backup of another', replace({ backup: VOLID }), NOTHING, backedUp, unanswered('backupGuest'), held(BEFORE, AFTER, { vmid: 110 })],
])('the check old-access %s', (_name, changes, finds, ...given) => expectFindings(oldAccessCheck, changes, finds, allows(), ...given));

/** Alice had access for a minute, which began an hour ago. */
const hadAccess = held(NOW - 3_600_000, NOW - 3_540_000);
const comesBack = (vmid: number, who = 'alice') => [
  risk('access-returns', vmid, `come back: ${who}.`, '[alice]'),
  note(),
];
const { volid } = prunable(103, 5);

// biome-ignore format: this is a table
test.each<Row>([
  ['takes a snapshot that is not listed for one of any moment', rollback({ snapshot: 'gone' }), comesBack(103)],
  ['does so for that of a guest that cannot be read', rollback(), comesBack(103), off('ovh1')],
  ['does so for a backup that is not listed', replace({ vmid: 103, backup: volid }), comesBack(103)],
  ['calls a guest that is replaced by the backup of another no copy', replace({ backup: volid }), comesBack(110)],
  ['calls a person by name where that is known', rollback({ snapshot: 'gone' }), comesBack(103, 'Alice Smith'), around({ findPerson: async () => ({ name: 'Alice Smith' }) as never })],
])('the check old-access %s', (_name, changes, finds, ...given) =>
  expectFindings(oldAccessCheck, changes, finds, hadAccess, ...given),
);
