import { expect, test } from 'vitest';
import { type GuestAction, isGuestChange, type PlanChange } from '../../../../src/core/changes/change.ts';
import { configureChange, haChange, stopChange } from '../../../../src/core/changes/common-changes.ts';
import { equivalentActionsOf } from '../../../../src/core/changes/guest-actions.ts';
import { changesOfStep } from '../../../../src/core/changes/step-changes.ts';
import { backupStep } from '../../../../src/core/operations/backups.ts';
import { stopTaskStep } from '../../../../src/core/operations/guest/stop-task.ts';
import { replicationChange } from '../../../../src/core/operations/replication.ts';
import { changesOfNodeCall, nodeCall } from '../../../../src/core/verbs/call.ts';
import { caseOf, cases } from '../../../handlers/checks/cases.ts';
import { api, managed } from '../../../handlers/ha/managed-guests.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { access, around } from '../../../support/commands/fake-access.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';

/**
 * A plan is also put before the policies under each single command that has the same effect, so that nobody gets round
 * a rule by another command. Those that a check adds are in its own table, and plan-aspects.test.ts tests what is asked.
 */

/** A routine action is written bare, a disruptive one with `!`, and a destructive one with `!!`. */
const MARKS = { routine: '', disruptive: '!', destructive: '!!' };
const written = ({ action, risk }: GuestAction) => `${action}${MARKS[risk]}`;

/** By guest, the actions in alphabetical order. A plan that is not listed counts only as its own command. */
// biome-ignore format: this is a table
const COUNTS_AS: Readonly<Record<string, Readonly<Record<number, string>>>> = {
  'backup add': { 110: 'backup.cover' },
  'backup exclude': { 103: 'backup.remove! rules.except' },
  clone: { 100: 'ct.create! ct.restore!', 103: 'ct.restore! snapshot.create' },
  'clone, of a VM': { 100: 'vm.create! vm.restore!', 200: 'vm.restore!' },
  'ct recover': { 117: 'ct.recover! ct.start replication.disable' },
  'ct recover, from its backup': { 117: 'ct.recover! ct.restore! ct.start' },
  'ct restore, in its place': { 110: 'backup.run ct.destroy!! ct.start' },
  'disk add': { 103: 'ct.resize' },
  'disk add, to a VM': { 200: 'vm.resize' },
  'disk attach': { 103: 'ct.shutdown! ct.start disk.move!' },
  'disk attach, as a further disk': { 103: 'disk.add' },
  'disk move': { 103: 'ct.shutdown! ct.start disk.move!' },
  'ha set': { 103: 'ct.shutdown! ha.set!' },
  'node drain': { 103: 'ct.migrate!', 110: 'ct.migrate!' },
  // CT 110 is stopped, and starts with its node.
  'node reboot': { 103: 'ct.shutdown! ct.start', 110: 'ct.start' },
  'node update': { 103: 'ct.migrate!', 110: 'ct.start' },
  'person remove': { 103: 'ssh.revoke', 110: 'ssh.revoke' },
  'replication renew': { 103: 'replication.add replication.remove!' },
  'rules except': { 117: 'rules.except' },
  'rules fix': { 110: 'backup.cover replication.add' },
  set: { 110: 'alert.silence' },
  'set, of a VM’s hardware': { 200: 'vm.resize' },
  'set, of its VLAN': { 103: 'guest.set!' },
  'set, of its address': { 103: 'guest.set!' },
  'set, of its pool': { 110: 'guest.set!' },
  'snapshot rollback': { 103: 'ct.start snapshot.rollback!!' },
  'ssh adopt': { 103: 'ssh.grant!' },
  'ssh extend': { 103: 'ssh.grant!' },
  // A stopped guest only loses keys.
  'ssh sync': { 103: 'ssh.grant!', 110: 'ssh.revoke' },
  'vm create': { 100: 'ssh.grant!' },
  'vm recover': { 200: 'replication.disable vm.recover! vm.start' },
  'vm recover, from its backup': { 200: 'vm.recover! vm.restore!' },
  'vm restore, in its place': { 200: 'backup.run vm.destroy!!' },
};

/** No other command takes the steps of these, so their own action is all that is needed. */
const NAME_NO_ACTION =
  /^((ct|vm) (protect|unprotect|restore)|ct create|backup test|proxy remove|replication abort|rules|service restart|snapshot keep)/;

test.each(cases)('$title counts as the single commands that do the same', async ({ title, command, ...one }) => {
  const { guests = [] } = await planOf(command.name, one.options, one.world(), one.around);
  const found = guests.filter(({ actions }) => actions.length > 0);
  const byGuest = Object.fromEntries(found.map(({ vmid, actions }) => [vmid, actions.map(written).sort().join(' ')]));
  const own = guests.length === 0 || NAME_NO_ACTION.test(title) ? [] : [written(command as GuestAction)];
  if (title in COUNTS_AS) expect(byGuest).toEqual(COUNTS_AS[title]);
  else expect([...new Set(Object.values(byGuest))]).toEqual(own);
});

test('each row of that table is about a plan', () => {
  expect(Object.keys(COUNTS_AS).filter((title) => !caseOf(title))).toEqual([]);
});

test('a new container for somebody without a GitHub login also counts as ssh grant and person add', async () => {
  const options = { hostname: 'newbie', node: 'ovh1', person: '@bob', github: 'bob-hub' };
  const { guests, also } = await planOf('ct create', options, fourNodes(), around(access()));
  expect(guests?.flatMap(({ actions }) => actions.map(written))).toEqual(['ssh.grant!']);
  expect(also).toEqual([{ action: 'person.add', risk: 'disruptive', person: 'bob' }]);
});

test.each([
  ['ha add', api()],
  ['ha set', managed()],
])('%s that makes HA move the guest also counts as its migration', async (name, world) => {
  const { guests } = await planOf(name, { vmid: '103', nodes: 'ovh3,ovh1' }, world);
  expect(guests?.flatMap(({ actions }) => actions.map(written))).toContain('ct.migrate!');
});

const vmid = 103;
const GUEST = { cluster: 'off', node: 'ovh1', type: 'lxc', vmid, name: 'robotoff' } as const;
const backup = (mode: 'suspend' | 'stop') => changesOfStep(backupStep(GUEST, 'backups', 'zstd', 'off', mode));
const stopOf = (type: string) =>
  changesOfStep(stopTaskStep('ovh1', `UPID:ovh1:00000001:00000001:6A000000:${type}:103:root@pam:`, vmid));
const setting = (key: string) => [configureChange({ vmid, values: { [key]: '1' } })];
const haState = (state: 'started' | 'stopped' | 'disabled') => [haChange({ vmid, how: 'set', state })];
const site = (guest: number) =>
  nodeCall(GUEST, 'proxy.site', { vmid: 117, domain: 'wiki.example.org', guest } as never);

// biome-ignore format: this is a table
test.each<[string, 'running' | 'stopped', readonly PlanChange[], string[]]>([
  ['a backup that suspends it', 'running', backup('suspend'), ['backup.run', 'ct.reboot!']],
  ['a backup that stops it', 'running', backup('stop'), ['backup.run', 'ct.reboot!']],
  ['stopping its restore', 'stopped', stopOf('vzrestore'), ['ct.destroy!!']],
  ['stopping its rollback', 'stopped', stopOf('vzrollback'), ['ct.destroy!!']],
  ['stopping its destruction', 'stopped', stopOf('vzdestroy'), ['ct.destroy!!']],
  ['going down with its node', 'running', [stopChange({ vmid, how: 'with-node' })], ['ct.shutdown!']],
  ['other cores, sockets, memory or swap', 'running', ['cores', 'sockets', 'memory', 'swap'].flatMap(setting), Array(4).fill('ct.resize')],
  ['another hostname or name', 'running', ['hostname', 'name'].flatMap(setting), ['ct.rename', 'ct.rename']],
  ['another network', 'running', [configureChange({ vmid, values: { net0: '' } }, true)], ['guest.set!']],
  ['the HA state started', 'stopped', haState('started'), ['ha.set!', 'ct.start']],
  ['the HA state started', 'running', haState('started'), ['ha.set!']],
  ['the HA state disabled', 'running', haState('disabled'), ['ha.set!', 'ct.shutdown!']],
  ['the HA state stopped', 'stopped', haState('stopped'), ['ha.set!']],
  ['another schedule of its replication', 'running', [replicationChange({ how: 'change', job: '103-0' })], ['replication.add']],
  ['pointing its web site to another guest', 'running', changesOfNodeCall(site(110), site(vmid)), ['proxy.remove!']],
  ['discarding it half made', 'stopped', changesOfNodeCall(nodeCall(GUEST, 'vm.discard', { vmid, marker: '', storage: '' })), ['vm.destroy!!']],
])('what %s counts as, for a guest that is %s', (_, status, changes, expected) => {
  const own = changes.filter(isGuestChange).filter((change) => change.vmid === vmid);
  expect(own.flatMap((change) => equivalentActionsOf(change, { type: 'lxc', status })).map(written)).toEqual(expected);
});
