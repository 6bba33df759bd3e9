import { expect, test } from 'vitest';
import { endReceiveLine } from '../../../src/core/pve/unfinished-receive.ts';
import { read } from '../../integration/manual/pages.ts';
import { refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { nodesAllowing } from '../../support/commands/fake-nodes.ts';
import { OPS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { approveRecovery } from '../failover/replicated-guests.ts';

/** ovh2 dies during a send. HA takes 103 nutrition to ovh3, and 104 mongodb has its replica on ovh1. */

const ALERT = 'Disk will be ROLLED BACK';
const NOT_CHECKED = 'Not checked: an unfinished replication';

const open = (options: WorldOptions = {}) =>
  openTestWorld({ ssh: true, watch: true, automations: [], simulator: { speed: 0 }, ...options });

async function passMinutes(world: World, minutes: number): Promise<void> {
  for (let left = minutes; left > 0; left--) {
    for (const clock of [world.tasks, world.clock]) clock.passes(60_000);
    world.simulator.haRound();
    await world.bot.poller.poll('off');
    await world.bot.incidents.tick();
    await world.bot.outbox.settled();
  }
}

async function cutPowerDuring({ simulator }: World, ...jobs: string[]): Promise<void> {
  for (const job of jobs) simulator.world.receives.cut(job);
  await simulator.unplug('ovh2');
}

function rollbacksAtTimeout({ simulator: { world } }: World): string[] {
  world.receives.timeOut(0);
  return world.harms.take().map(({ text }) => text);
}

test('recover ends the receive before the start, and after HA’s failover one person does, whatever is silenced', async () => {
  const world = await open();
  await passMinutes(world, 3);
  await world.oscar.says('alert silence node:ovh3 for:4h reason:works');
  await world.oscar.runsIt();
  await world.becomes('done', 'alert silence');
  await cutPowerDuring(world, '103-0', '104-0');
  await passMinutes(world, 6);
  const alert = await world.oscar.reads(`${ALERT}: 103 nutrition on ovh3`, endReceiveLine([103]));
  expect(alert).not.toMatch(/This is expected|Snooze/);
  await world.oscar.says('alert silence kind:unfinished-receive for:4h');
  await world.oscar.reads('cannot be silenced');

  await approveRecovery(world);
  await world.becomes('done', 'ct recover');
  const effects = world.simulator.effects.all.filter(({ id }) => id === '104').map(({ kind }) => kind);
  expect(effects).toEqual(['receive.ended', 'guest.moved', 'start']);
  expect(world.simulator.world.receives.waiting).toMatchObject([{ vmid: 103 }]);

  world.guest(103)!.lock = 'backup';
  await world.oscar.clicks('End the replication', ALERT);
  await world.oscar.runsIt('unfinished replication');
  await world.becomes('done', 'replication abort');
  await passMinutes(world, 1);
  await world.oscar.reads('Resolved: the unfinished replication of 103', 'ended it before it could roll back');
  expect(world.oscar.sees().join()).not.toContain('no proof that the problem is fixed');
  expect(world.oscar.sees().join()).not.toMatch(new RegExp(`${ALERT}: 104|${NOT_CHECKED}`));
  expect(rollbacksAtTimeout(world)).toEqual([]);
});

test('a read-only bot that first starts after a recovery by hand gives the line, and kills nothing', async () => {
  const world = await open({ cluster: { readonly: true, alerts: [{ slack: OPS, kinds: ['ha-failover'] }] } });
  await cutPowerDuring(world, '104-0');
  Object.assign(world.guest(104)!, { node: 'ovh1', running: true });
  await passMinutes(world, 2);
  const alert = await world.oscar.reads(`${ALERT}: 104 mongodb on ovh1`, endReceiveLine([104]));
  expect(alert).not.toContain('End the replication');
  expect(alert.match(/kill -9/g)).toHaveLength(1);
  expect(rollbacksAtTimeout(world)).toEqual([expect.stringContaining('under the running guest 104')]);
  await passMinutes(world, 1);
  await world.oscar.reads('No longer seen: the unfinished replication of 104', 'may have been rolled back');
});

test('with an older node program, recover works, and the cards give the line', async () => {
  const world = await open();
  world.simulator.nodeProgram('ovh1').version = '1.16.0';
  await passMinutes(world, 3);
  await cutPowerDuring(world, '104-0');
  await passMinutes(world, 1);
  await world.oscar.says('recover ovh2 seen:"power is off in the panel"');
  await world.oscar.reads('Approval needed', NOT_CHECKED, endReceiveLine([104]));
  await world.nina.clicks('Approve');
  await world.becomes('done');
  await world.oscar.reads('runs on ovh1', NOT_CHECKED, endReceiveLine([104]));
  await passMinutes(world, 5);
  const failover = await world.oscar.reads('Failover from ovh2', `${NOT_CHECKED} on ovh1`, endReceiveLine([104]));
  expect(failover).not.toContain(`${NOT_CHECKED} on ovh3`);
});

test('without SSH, the card after a missed outage gives the line', async () => {
  const world = await open({ ssh: false });
  await passMinutes(world, 3);
  Object.assign(world.simulator.world.state.jobs.get('104-0')!, { disable: true });
  Object.assign(world.guest(104)!, { node: 'ovh1' });
  world.simulator.replicationRound();
  await passMinutes(world, 6);
  await world.oscar.reads('Left to do', `${NOT_CHECKED} on ovh1`, endReceiveLine([104]));
});

test.each([
  ['no receive waits', ['receive.end'], 'zpool history'],
  ['the node program is too old', [], endReceiveLine([103])],
])('it is refused with a next step if %s', async (_, verbs, next) => {
  const refusal = await refusalOf('replication abort', { vmid: '103' }, fourNodes(), {
    nodes: nodesAllowing(...verbs),
  });
  expect(refusal.next).toContain(next);
});

test('the manual has the line that is tested on real ZFS', () => {
  expect(read('docs/reference/failover.md').match(/for p in .*/g)).toEqual(Array(2).fill(endReceiveLine([104])));
});
