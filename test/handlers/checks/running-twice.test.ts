import { expect, test } from 'vitest';
import { runningTwiceCheck } from '../../../handlers/checks/running-twice.ts';
import { type FakeWorld, fakeView, fourNodes, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { expectRefusedWithAdvice, isOff, ofGuest, type RefusalRow } from '../../support/commands/refusal-cases.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { all, answering, guest, itsJob, node, off, unanswered, world } from '../../support/commands/scenario.ts';
import { expectFindings, guard, NOTHING, type Row, refused } from './findings.ts';
import { replication } from './sample-changes.ts';

/** ovh3 was cut off while 103 was started on ovh1, and has never stopped it. */
const twice = (verb: string) => (world: FakeWorld) => {
  world.copies = { ovh3: [103] };
  if (verb === 'enable') world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
};
const secondCopyRow = (verb: string): RefusalRow => [
  `replication ${verb}`,
  'a job while a second copy runs on the target',
  { job: '103-0' },
  twice(verb),
  'conflict',
  /A second copy of CT 103 robotoff runs on ovh3\. Its data there would be overwritten, and may be newer/,
];
const unseenCopyRow = (verb: string): RefusalRow => [
  `replication ${verb}`,
  'a job of a guest whose second copy nobody could see',
  { job: '103-0' },
  (world) => {
    twice(verb)(world);
    delete world.copies;
    world.states = world.states.map((state) => ({ ...state, ...copiedAt(0) }));
    ofGuest(0, { networks: [] })(world);
  },
  'conflict',
  /has no network card, and only by that Proxmox shows what runs on ovh3/,
];
const targetIsDead = (world: FakeWorld) => {
  twice('enable')(world);
  isOff('ovh3')(world);
};
const mayNotAudit = (world: FakeWorld) => {
  world.broken.vmidsWithInterfacesOn = 'Sys.Audit is missing';
};
const COPY_UNCHECKED = /Whether a second copy of CT 103 robotoff runs on ovh3 cannot be checked: Sys\.Audit is missing/;
const movesToTarget = (world: FakeWorld) => {
  twice('run')(world);
  ofGuest(0, { lock: 'migrate' })(world);
};

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ...(['run', 'enable', 'renew', 'remove'] as const).map(secondCopyRow),
  ...(['run', 'enable', 'renew'] as const).map(unseenCopyRow),
  ['replication enable', 'enabling a job to a dead node', { job: '103-0' }, targetIsDead, 'unavailable', /ovh3 is unreachable, so it is unknown whether a second copy of CT 103 robotoff runs there/],
  ['replication run', 'running a job without the right to see what runs', { job: '103-0' }, mayNotAudit, 'unavailable', COPY_UNCHECKED],
  ['replication run', 'running a job while its guest moves there', { job: '103-0' }, movesToTarget, 'conflict', /CT 103 robotoff is being moved/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

const run = replication();
const remove = replication({ how: 'remove', does: ['deletes', 'ends-failover'] });
const add = replication({ how: 'add', job: '103-1', target: 'ovh2' });
const runsOn = (name: string, vmid = 103) => world({ copies: { [name]: [vmid] } });
const noCard = (lastSync = 0) =>
  all(
    guest(103, { networks: [], uptime: 0 }),
    node('ovh3', { uptime: 60 }),
    answering({ replicationState: async () => [{ id: '103-0', ...copiedAt(lastSync) }] as never }),
  );
/** By node, how many seconds ago the guest was started there. */
const started = (ago: Record<string, number[]>) =>
  answering({
    tasks: async (name) => ({
      tasks: (ago[name] ?? []).map((age) => ({ type: 'qmstart', start: NOW / 1000 - age })) as never,
    }),
  });
const NO_COPY = [guard('no-second-copy:ovh3')];

// biome-ignore format: this is a table
test.each<Row>([
  ['records that the target has no card of the guest', run, NO_COPY],
  ['refuses where the guest runs on the target too', run, refused('conflict', 'second copy of CT 103', 'runs on ovh3'), runsOn('ovh3')],
  ['refuses to delete the disks of that copy', remove, refused('conflict', 'runs on ovh3'), runsOn('ovh3')],
  ['looks at the other end of a job that has not turned round', run, refused('conflict', 'runs on ovh4'), itsJob({ source: 'ovh4', target: 'ovh1' }), runsOn('ovh4')],
  ['does not mind another guest there', run, NO_COPY, runsOn('ovh3', 110)],
  ['calls a guest that is being moved no second copy', run, refused('conflict', 'is being moved'), runsOn('ovh3'), guest(103, { lock: 'migrate' })],
  ['refuses while the target is off', run, refused('unavailable', 'ovh3 is unreachable', '"nodes":["ovh3"]'), off('ovh3')],
  ['lets a job be removed whose target is off', remove, NOTHING, off('ovh3')],
  ['refuses where the target does not answer', remove, refused('unavailable', /^Not done/, 'cannot be checked: timeout'), unanswered('vmidsWithInterfacesOn')],
  ['refuses a container without a card', run, refused('conflict', 'no network card', 'lxc-info -n 103'), noCard()],
  ['needs no card where the target has booted since the guest started here', run, NO_COPY, noCard(), guest(103, { uptime: 61 })],
  ['needs one where the target has been up as long', run, refused('conflict', 'no network card'), noCard(), guest(103, { uptime: 60 })],
  ['needs none for a job that has run from here', run, NO_COPY, noCard(1)],
  ['needs none for a guest that was restarted here after that boot', run, NO_COPY, noCard(), started({ ovh1: [600, 10] })],
  ['needs one if the target has started it since its boot', run, refused('conflict', 'no network card'), noCard(), started({ ovh1: [600, 10], ovh3: [30] })],
  ['needs one although another job has run from here', run, refused('conflict', 'no network card'), noCard(), answering({ replicationState: async () => [{ id: '110-0', ...copiedAt(1) }, { id: '103-0', ...copiedAt(0) }] as never })],
  ['needs one where the target does not tell its uptime', run, refused('conflict', 'no network card'), noCard(), node('ovh3', { uptime: 0 }), guest(103, { uptime: 61 }), started({ ovh1: [600] })],
  ['needs one where no start is older than the target’s boot', run, refused('conflict', 'no network card'), noCard(), started({ ovh1: [10] })],
  ['refuses a VM without a card', run, refused('conflict', 'qemu-server/103.pid'), noCard(), guest(103, { type: 'qemu' })],
  ['does not take unread cards for some', run, refused('unavailable', 'No route'), off('ovh1')],
  ['leaves a new job to the check of old disks', add, NOTHING, runsOn('ovh2')],
])('the check running-twice %s', (_name, ...row) => expectFindings(runningTwiceCheck, ...row));

test('the check running-twice says nothing of a guest that is not listed', () =>
  expectFindings(runningTwiceCheck, replication({ vmid: 999 }), NOTHING));

const mistake = new RangeError('a mistake in the bot');

test('a mistake in the bot is not taken for a node that cannot tell of a second copy', async () => {
  const everything = {
    ...fakeView({ ...fourNodes(), jobs: [job('103-0', 'ovh1', 'ovh3')] }),
    vmidsWithInterfacesOn: () => Promise.reject(mistake),
  };
  const context = { everything, guest: () => ({ vmid: 103, node: 'ovh1' }), label: () => 'CT 103' };
  await expect(runningTwiceCheck.inspect([replication()] as never, context as never)).rejects.toBe(mistake);
});
