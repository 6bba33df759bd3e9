import { beforeEach, expect, test } from 'vitest';
import { demoWorld, ManualClock } from '../../../adapters/simulator/index.ts';
import { demoTroubles } from '../../../adapters/simulator/troubles.ts';
import { type Client, openTestClient } from '../../support/fakes/simulator-client.ts';

/** What the demo's switches do, as a client of the API sees it. */
let client: Client;
let clock: ManualClock;
beforeEach(async () => {
  clock = new ManualClock(Date.parse('2026-10-07T10:00:00Z'));
  client = await openTestClient({ clock, world: demoWorld(), speed: 0, taskMs: 1000 });
});

const trouble = (id: string) => demoTroubles.find((one) => one.id === id)!;
const data = async (path: string) => (await client.call('GET', path)).data;
/** Step by step, since a task begins its next part when it has ended the last. */
const backedUp = async () => {
  for (let n = 0; n < 20; n += 1) await clock.advance(1_000);
};
const ended = (node: string) =>
  client.simulator.tasks
    .of(node)
    .flatMap(({ log }) => log)
    .filter((line) => /^(ERROR|INFO: Finished)/.test(line));

test('every trouble can be seen, and is over when it is taken back', async () => {
  const { simulator } = client;
  for (const { id, begin, end, isWell } of demoTroubles) {
    expect(isWell(simulator), id).toBe(true);
    begin(simulator);
    expect(isWell(simulator), id).toBe(false);
    await clock.advance(60_000);
    end(simulator);
    expect(isWell(simulator), id).toBe(true);
    expect(
      demoTroubles.filter((other) => !other.isWell(simulator)).map((other) => other.id),
      id,
    ).toEqual([]);
  }
});

test('on a full backup storage the nightly backup fails on each node', async () => {
  trouble('backup-storage').begin(client.simulator);
  await backedUp();
  const full = "failed - command 'set -o pipefail && tar cpf - ... | zstd' failed: exit code 70";
  expect(ended('ovh1')).toEqual([101, 102, 117].map((vmid) => `ERROR: Backup of VM ${vmid} ${full}`));
  expect(ended('ovh2')).toEqual([103, 104].map((vmid) => `ERROR: Backup of VM ${vmid} ${full}`));
});

test('of the nightly backup only the locked container fails', async () => {
  trouble('guest-lock').begin(client.simulator);
  await backedUp();
  expect(ended('ovh1').map((line) => line.replace(/ \(\d\d:.*/, ''))).toEqual([
    'INFO: Finished Backup of VM 101',
    'INFO: Finished Backup of VM 102',
    'ERROR: Backup of VM 117 failed - CT is locked (snapshot-delete)',
  ]);
});

test('a replication to full disks says in its log that they are, and runs again when there is space', async () => {
  const { simulator } = client;
  simulator.replicationRound();
  await clock.advance(60_000);
  const job = async () => (await data('/nodes/ovh2/replication')).find(({ id }: { id: string }) => id === '103-0');
  expect(await job()).toMatchObject({ fail_count: 0 });
  trouble('replica-space').begin(simulator);
  await clock.advance(60_000);
  expect(await job()).toMatchObject({
    fail_count: 1,
    error: expect.stringMatching(/pvesm export local-zfs:\S+ zfs .* failed: exit code 1$/),
  });
  const log = await data('/nodes/ovh2/replication/103-0/log?limit=0');
  expect(JSON.stringify(log)).toContain('cannot receive incremental stream: out of space');
  trouble('replica-space').end(simulator);
  await clock.advance(300_000);
  simulator.replicationRound();
  await clock.advance(60_000);
  expect(await job()).toMatchObject({ fail_count: 0 });
});

test('a pool can be ONLINE and hold damaged data', async () => {
  trouble('pool-errors').begin(client.simulator);
  expect(await data('/nodes/ovh4/disks/zfs/local-zfs')).toMatchObject({
    state: 'ONLINE',
    errors: "3 data errors, use '-v' for a list",
  });
});

test('a node can be cut off while its site is, and each comes back by itself', async () => {
  const { simulator } = client;
  const sides = () => simulator.nodes.filter((node) => simulator.world.reaches('ovh1', node));
  trouble('site-link').begin(simulator);
  expect(sides()).toEqual(['ovh1', 'ovh2']);
  trouble('node-network').begin(simulator);
  expect(sides()).toEqual(['ovh1']);
  trouble('site-link').end(simulator);
  expect(sides()).toEqual(['ovh1', 'ovh3', 'ovh4']);
  trouble('node-network').end(simulator);
  expect(sides()).toEqual(simulator.nodes);
});
