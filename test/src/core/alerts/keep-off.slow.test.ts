import { expect, test } from 'vitest';
import { DEFAULT_PVE, type SimulatedPveVersion } from '../../../../adapters/simulator/index.ts';
import { addCeph } from '../../../../adapters/simulator/systems/ceph.ts';
import { sharedOptions } from '../../../../handlers/options/index.ts';
import { buildRequestPipeline } from '../../../../src/bot-parts.ts';
import { nextStep } from '../../../../src/core/alerts/advice.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { runWithAlerts } from '../../monitoring/monitored-world.ts';

/** A node with Ceph disks loses power. People act in Proxmox as well as in chat, and no card contradicts another. */
let world: World;

const everything = () => world.slack.messages(OPS).map((one) => world.slack.visibleText(one));

async function answerTo(command: string): Promise<string> {
  const before = world.alice.sees().length;
  await world.alice.says(command);
  await expect.poll(() => world.alice.sees().length, { timeout: 20_000 }).toBeGreaterThan(before);
  return world.alice.sees().at(-1)!;
}

test('one order holds on every card until the changes are safe, and what is left to do stays listed', async () => {
  world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 1 } });
  const { simulator } = world;
  addCeph(simulator.world);
  await runWithAlerts(world, 170);
  await simulator.unplug('ovh2');
  await runWithAlerts(world, 70);
  expect(await answerTo('quorum')).toContain('do not start or reconnect ovh2 yet');
  await world.alice.seesAlert('node-lost', 'ovh2', 'Do not start or reconnect ovh2 yet');

  await runWithAlerts(world, 160);
  await world.oscar.clicks('Start 104 elsewhere');
  await world.nina.clicks('Approve', 'start CT 104');
  await world.becomes('done', 'ct recover');
  // Ceph waits as long as a reboot may take.
  await runWithAlerts(world, 900, 25);
  await world.alice.reads('Ceph', 'Next: do not start or reconnect ovh2');
  await world.alice.reads('Failover from ovh2', '104 mongodb', 'on ovh1', 'lost up to');
  for (const command of [
    'quorum',
    'system show ceph',
    'system list',
    'cluster status',
    'node show ovh2',
    'recovery plan',
    'update list ovh2',
    'node reboot ovh2',
  ])
    expect(await answerTo(command), command).toMatch(/do not start or reconnect ovh2/i);
  await world.alice.reads('ovh2 was not rebooted', 'Do not start or reconnect ovh2');
  expect((await answerTo('alert list')).split('\n').slice(0, 3).join()).toContain('Failover from ovh2');
  expect(everything().join('\n')).not.toMatch(/bring back ovh2|bring ovh2 back|check power and network of ovh2/);

  simulator.world.state.jobs.get('103-0')!.disable = true;
  await runWithAlerts(world, 70);
  await world.alice.reads('Failover from ovh2', 'When ovh2 rejoins, the HA failback will delete them');
  simulator.world.state.ha.resources.get('ct:103')!.failback = 0;
  await runWithAlerts(world, 20);
  await world.alice.reads('Failover from ovh2', 'ovh2 may be started or reconnected now');
  await world.alice.reads('Ceph', 'Next: bring back ovh2');
  expect(everything().join('\n')).not.toMatch(/will delete them|until (the changes|Bascule says)/);

  await simulator.plug('ovh2');
  await runWithAlerts(world, 70);
  await world.restart();
  await runWithAlerts(world, 20);
  await world.alice.reads('ovh2 is back, replication of 103 nutrition, 104 mongodb is DISABLED', 'lost up to');
  expect(await answerTo('alert list')).toContain('replication of 103 nutrition, 104 mongodb is DISABLED');
  // The card of the node still follows when it has long been resolved.
  await runWithAlerts(world, 1900, 950);
  for (const job of ['103-0', '104-0']) simulator.world.state.jobs.get(job)!.disable = false;
  await simulator.replicationRound();
  await runWithAlerts(world, 140);
  expect(await answerTo('alert list')).toContain('HA failback of 103 nutrition is OFF');
  simulator.world.state.ha.resources.get('ct:103')!.failback = 1;
  // Whether a guest would come back is judged within five minutes of a change by hand.
  await runWithAlerts(world, 300, 30);
  expect(await answerTo('alert list')).not.toContain('ovh2');
  await world.alice.reads('Resolved: ovh2 is back after its failover');
});

async function afterFailover(pve: SimulatedPveVersion): Promise<void> {
  world = await openTestWorld({ pve, ssh: true, automations: [], simulator: { speed: 1 } });
  if (pve === '8.4') {
    const { ha } = world.simulator.world.state;
    ha.groups.set('home', { group: 'home', nodes: 'ovh2:2,ovh3:1' });
    ha.resources.get('ct:103')!.group = 'home';
  }
  await runWithAlerts(world, 60);
  await world.simulator.unplug('ovh2');
  await runWithAlerts(world, 240);
  world.simulator.world.state.jobs.get('103-0')!.disable = true;
  await runWithAlerts(world, 70);
}

test('a request that needs the node says the order, and so do the notices of a bot that does not lead', async () => {
  await afterFailover(DEFAULT_PVE);
  await world.oscar.says('replication enable 103-0');
  await world.oscar.reads(
    'needs ovh2, which must not be started or reconnected yet',
    'Do not start or reconnect ovh2.',
  );
  await world.alice.says('node reboot nowhere');
  await world.alice.fills('Correct it…', { node: 'ovh2' });
  await world.alice.reads('ovh2 was not rebooted', 'Do not start or reconnect ovh2');

  const posted: Card[] = [];
  const outbox = { show: async (_key: string, _place: unknown, card: Card) => void posted.push(card) };
  const { config, store, clock } = world;
  const follower = { config, store, clock, chats: [], clusters: [], ssh: [], commands: [], sharedOptions, judge: {} };
  const { notices } = buildRequestPipeline(follower as never, outbox as never, { onApproved() {} } as never);
  const card: Card = {
    title: 'Something hangs',
    tone: 'warning',
    lines: [nextStep({ id: 'reboot', says: 'reboot ovh2.', needs: ['ovh2'] })],
  };
  await notices.post('off', { key: 'first', card });
  world.simulator.world.state.ha.resources.get('ct:103')!.failback = 0;
  await runWithAlerts(world, 20);
  await notices.post('off', { key: 'second', card });
  expect(posted.map(({ lines = [] }) => cardTextAsString(lines[0]!))).toEqual([
    expect.stringMatching(/^Next: do not start or reconnect ovh2/),
    'Next: reboot ovh2.',
  ]);
});

test('on 8.4 the order holds while the group of the guest would take it home', async () => {
  await afterFailover('8.4');
  await world.alice.reads('Failover from ovh2', 'When ovh2 rejoins, the HA failback will delete them');
  Object.assign(world.simulator.world.state.ha.groups.get('home')!, { nofailback: 1 });
  await runWithAlerts(world, 50);
  await world.alice.reads('Failover from ovh2', 'ovh2 may be started or reconnected now');
});
