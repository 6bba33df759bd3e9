import { afterEach, expect, test } from 'vitest';
import { addSyncoid } from '../../../../../adapters/simulator/systems/syncoid.ts';
import { demoTroubles } from '../../../../../adapters/simulator/troubles.ts';
import { installReleased } from '../../../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../../../compatibility/node-programs/programs.ts';
import { OPS, openWorld, type World } from '../../../../support/fakes/bot-world.ts';

/** A whole bot beside a team that copies with syncoid: 102 and 120 go to ovh3, and 102 has a bind mount. */

let world: World;
afterEach(() => world?.close());

async function opens(): Promise<void> {
  const cluster = {
    alerts: [{ slack: OPS }],
    watch: { health: '1min' },
    house: { ct: { replicateTo: ['ovh3', 'ovh1'] } },
  };
  world = await openWorld({ ssh: true, watch: true, cluster });
  for (const vmid of [101, 102]) world.guest(vmid)!.config.mp0 = `/tank/images${vmid},mp=/srv/images`;
  addSyncoid(world.simulator.world, { vmids: [102, 120], target: 'ovh3' });
}

async function minutes(many: number): Promise<void> {
  for (let passed = 0; passed < many; passed++) {
    world.clock.passes(60_000);
    await world.polls();
  }
}

async function answer(command: string, ...parts: string[]): Promise<string> {
  await world.alice.says(command);
  return world.alice.reads(...parts);
}

test('guests that syncoid copies count as copied, and a stalled copy is told until it is mended', async () => {
  await opens();
  // What is found in the first minutes is only a row of the first card.
  await minutes(3);
  const missing = await answer('replication missing', 'without a current copy', 'no copy: mp0 is a bind');
  expect(missing).not.toMatch(/102|120|vmid:101/);
  await answer('system show copies', 'Copies OK, 2 guests', '102 off-query');
  await answer('ct show 102', 'ZFS copy', 'copy on ovh3 is');
  const rules = await answer('rules check', 'The bot cannot fix replication of 101');
  expect(rules).not.toMatch(/(off-query|120 staging)\W+not replicated/);
  await answer('rules fix vmid:120 rule:replication', 'was not changed');

  const syncoid = demoTroubles.find(({ id }) => id === 'syncoid')!;
  syncoid.begin(world.simulator);
  await minutes(2);
  await world.oscar.reads('Copies STALLED to ovh3: 2 guests', 'Old copies: 102 off-query, 120 staging');
  await answer('replication missing', 'copy on ovh3 is 3 d');
  syncoid.end(world.simulator);
  await minutes(2);
  await world.oscar.reads('Resolved: Copies to ovh3 arrive again');
});

test('the card of a lost node says where the copy of its guest is', async () => {
  await opens();
  await minutes(2);
  await world.simulator.unplug('ovh4');
  await minutes(3);
  await world.oscar.reads('ovh4', 'Copied by zfs send: 120 staging, copy on ovh3 is');
});

test.runIf(hasHistory)('a node with an older program may hold copies', async () => {
  await opens();
  installReleased('1.2.0', world.simulator.nodeProgram('ovh3'));
  await minutes(2);
  expect(await answer('replication missing', 'zfs send are unknown on ovh3')).not.toContain('no copy');
  await answer('system show copies', 'Snapshots on ovh3: the program on the node is too old');
});
