import { expect, test } from 'vitest';
import { answerOf } from '../../../support/commands/call-command.ts';
import { anywhere, type FakeGuest } from '../../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { markdownOf, pageOf, partOf, world } from '../sample-cluster.ts';

test('a site that fails takes the copies within it along, and perhaps the quorum', async () => {
  const sites = [
    { name: 'Paris', nodes: ['ovh1', 'ovh3'] },
    { name: 'Lyon', nodes: ['ovh2', 'ovh4'] },
  ];
  const page = await pageOf(world(), { sites });
  expect(partOf(page, 'If ovh1 fails')).toMatch(/HA starts these.*104 shop\*\* on ovh3.*Type on ovh3.*pct start 103/s);
  const paris = partOf(page, 'If all of Paris fails: ovh1, ovh3');
  expect(paris).toContain('**The other nodes lose quorum** (2 of 3 needed votes).');
  expect(paris).toContain(
    '**CT 103 robotoff**: no other node has a replica of its disks, and copies by zfs send are unknown. No backup was found.',
  );
  expect(paris).toContain('**CT 104 shop**: HA may run it on no other node that is up.');
});

test('guests are started in the order in which their node would start them', async () => {
  const four = world();
  const shared = [{ key: 'rootfs', storage: 'backups', volid: 'backups:x', replicate: true }];
  const guest = (vmid: number, startup?: number): FakeGuest => ({
    ...{ vmid, name: `g${vmid}`, node: 'ovh1', status: 'running', volumes: shared },
    ...(startup === undefined ? {} : { startup }),
  });
  four.nodes = four.nodes.slice(0, 2);
  four.storages['ovh2'] = four.storages['ovh2']!.map((storage) => ({ ...storage, content: ['rootdir'] }));
  four.guests = [guest(101), guest(102, 2), guest(103, 1), guest(105)];
  const page = partOf(await pageOf(four), 'If ovh1 fails');
  expect([...page.matchAll(/pct start (\d+)/g)].map(([, vmid]) => vmid)).toEqual(['103', '102', '101', '105']);
});

test('a job that has not run since a failover leaves old disks, from which HA may start the guest', async () => {
  const reversed = world();
  reversed.states = reversed.states.map((state) => ({ ...state, ...copiedAt(0) }));
  expect(await pageOf(reversed)).toContain(
    'has not finished a copy yet. HA moves it all the same, and there it starts with old data, or not at all.',
  );
});

test('no start is promised under an HA rule that is not understood', async () => {
  const unclear = { ...world(), homes: [{ ...anywhere('ct:104'), unknown: 'of a new rule' }] };
  const card = await answerOf('recovery plan', {}, unclear);
  expect(card.lines?.[0]).not.toContain('HA starts');
  expect(markdownOf(card)).toContain('it is not known whether HA starts it, because of a new rule');
});

test.each([
  ['is started from its replica', {}, true],
  ['is not started from a copy from before its overwrite', { lastSeenWithReplacedDisks: true } as const, false],
])('a guest whose node is down %s', async (_, mark, isStarted) => {
  const down = world();
  down.nodes = down.nodes.map((node) => (node.name === 'ovh1' ? { ...node, online: false } : node));
  down.jobs = down.jobs.map((job) => (job.guest === 103 ? { ...job, ...mark } : job));
  const page = partOf(await pageOf(down), 'If ovh1 fails');
  expect(page.includes('/etc/pve/nodes/ovh3/lxc/')).toBe(isStarted);
});
