import { expect, test } from 'vitest';
import type { ReplicationState } from '../../../../src/core/cluster/cluster.ts';
import { readHaView } from '../../../../src/core/ha/ha-moves.ts';
import { readOldCopies } from '../../../../src/core/ha/old-copies.ts';
import { anywhere, type FakeWorld, fakeView, fourNodes, job } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';

interface Given extends Partial<FakeWorld> {
  readonly away?: string;
  readonly named?: readonly number[];
  readonly isHaUnread?: true;
}

/** Guest 103 is on ovh1, and its job to ovh3 has not run yet. */
async function copiesOn(node: string, { away, named, isHaUnread, ...given }: Given) {
  const world = { ...fourNodes(), states: [run()], ...given };
  world.nodes = world.nodes.map((one) => ({ ...one, online: one.name !== away }));
  const reader = fakeView(world);
  return readOldCopies(reader, isHaUnread ? undefined : await readHaView(reader), node, named);
}

const run = (more: Partial<ReplicationState> = {}) => ({ ...fourNodes().states[0]!, ...copiedAt(0), ...more });
const SERVICE = { sid: 'ct:103', node: 'ovh1' };
const preferring = (name: string, strict = false) => ({
  services: [SERVICE],
  homes: [{ ...anywhere('ct:103'), nodes: [{ name, priority: 1 }], strict }],
});
const TO_OVH3 = job('103-0', 'ovh1', 'ovh3');
const DISABLED = { ...TO_OVH3, disabled: true };
const TO_OVH2 = job('103-1', 'ovh1', 'ovh2');
const SYNCED_OVH2 = run({ id: '103-1', ...copiedAt(1_800_000_000) });

// biome-ignore format: this is a table
test.each<[string, Given, object[]]>([
  ['a job that has not run', {}, [{ seen: 'untouched', mayHaveLostChanges: true, hosts: ['ovh1'], isHostAway: false, judged: { vmid: 103, nodeIs: 'joined' } }]],
  ['a job that has not turned round', { jobs: [job('103-0', 'ovh3', 'ovh1')] }, [{ jobs: [{ id: '103-0' }] }]],
  ['a finished run', { states: [run({ ...copiedAt(1_800_000_000) })] }, [{ seen: 'overwritten', mayHaveLostChanges: false }]],
  ['a finished run to another node', { jobs: [TO_OVH2, TO_OVH3], states: [SYNCED_OVH2, run()] }, [{ seen: 'untouched', mayHaveLostChanges: true }]],
  ['a run under way', { states: [run({ running: true })] }, [{ seen: 'being-written' }]],
  ['a run that cannot reach the node', { states: [run({ running: true })], away: 'ovh3' }, [{ seen: 'untouched', isRunWaiting: false, judged: { nodeIs: 'away' } }]],
  ['such a run of a disabled job', { jobs: [DISABLED], states: [run({ running: true })], away: 'ovh3' }, [{ isRunWaiting: true, judged: { state: 'to-be-overwritten' } }]],
  ['a disabled job whose run has ended', { jobs: [DISABLED], away: 'ovh3' }, [{ isRunWaiting: false, judged: { state: 'kept' } }]],
  ['a run to an absent node that has no lost changes', { jobs: [DISABLED], states: [run({ running: true, ...copiedAt(1_800_000_000) })], away: 'ovh3' }, [{ isRunWaiting: false }]],
  ['a move under way', { services: [{ ...SERVICE, crmState: 'migrate' }] }, [{ seen: 'being-written' }]],
  ['a failure while sending', { states: [run({ error: "command 'pvesm export local-zfs:x' failed" })] }, [{ seen: 'failed-run' }]],
  ['a failure before sending', { states: [run({ error: "command 'pvesr prepare-local-job' failed" })] }, [{ seen: 'untouched' }]],
  ['unread runs', { broken: { replicationState: 'timeout' } }, [{ seen: 'unreported', mayHaveLostChanges: true }]],
  ['its new node away', { away: 'ovh1' }, [{ seen: 'unreported', isHostAway: true }]],
  ['HA unread', { isHaUnread: true }, [{ judged: { threats: ['replication', 'ha'] } }]],
  ['only a job to another node', { jobs: [TO_OVH2] }, []],
  ['a failback and a new job to another node', { ...preferring('ovh3'), jobs: [TO_OVH2] }, [{ jobs: [], seen: 'untouched', mayHaveLostChanges: true }]],
  ['a failback and a finished run to another node', { ...preferring('ovh3'), jobs: [TO_OVH2], states: [SYNCED_OVH2] }, [{ mayHaveLostChanges: false }]],
  ['no job, if somebody names it', { jobs: [], named: [103] }, [{ jobs: [], mayHaveLostChanges: true }]],
])('the old disks of a guest that has left its node, with %s', async (_, given, copies) => {
  expect(await copiesOn('ovh3', given)).toMatchObject(copies);
});

const STAYS = { hosts: [], jobs: [], seen: 'in-use', mayHaveLostChanges: false };
const LEAVES = { hosts: ['ovh3'], jobs: [TO_OVH3], seen: 'untouched', mayHaveLostChanges: true };

test.each<[string, Given, object]>([
  ['does not manage it', {}, STAYS],
  ['sees the node again', { services: [SERVICE], away: 'ovh4' }, STAYS],
  ['will start it on its replica', preferring('ovh3'), LEAVES],
  ['will start it on a third node', preferring('ovh2'), { hosts: ['ovh2'], jobs: [] }],
  ['keeps it stopped', { services: [{ ...SERVICE, requested: 'stopped' }] }, LEAVES],
  ['waits for an allowed node', preferring('ovh1', true), LEAVES],
  ['cannot be read', { isHaUnread: true }, LEAVES],
])('the disks of a guest that is still on its failed node, when HA %s', async (_, given, copy) => {
  expect(await copiesOn('ovh1', { away: 'ovh1', ...given })).toMatchObject([copy]);
});

test('old copies are listed by vmid', async () => {
  const reader = fakeView(fourNodes());
  const guests = async () => (await reader.guests()).toReversed();
  const copies = await readOldCopies({ ...reader, guests }, undefined, 'ovh3', [117, 110]);
  expect(copies.map(({ guest }) => guest.vmid)).toEqual([103, 110, 117]);
});
