import { describe, expect, onTestFinished, test } from 'vitest';
import { REAL_PROGRAM_START_MS } from '../../../adapters/simulator/cluster/faults.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { atDiscord } from '../../support/fakes/discord-people.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';

/** A node that hangs is still a member and never answers. So a card that comes at all has not waited for it. */

let world: World;

const ALWAYS = Number.POSITIVE_INFINITY;
const TEN_MINUTES = 600_000;
const NOT_CHECKED = 'Not checked: ovh4, which does not answer.';

async function open(options: WorldOptions = {}) {
  const timings = { connect: TEN_MINUTES, local: TEN_MINUTES, read: TEN_MINUTES };
  world = await openTestWorld({ automations: [], timings, ...options });
  world.simulator.faults.programStartMs = REAL_PROGRAM_START_MS;
}

async function hangs(node: string) {
  world.simulator.hang({ path: `/nodes/${node}/`, times: ALWAYS });
  await world.simulator.silence(node, 'hang');
}

async function answersAgain(node: string) {
  world.simulator.faults.clear();
  await world.simulator.unsilence(node);
}

const requestCount = async () => (await world.store.requests({ limit: 50 })).length;
const questionsTo = (node: string) =>
  world.simulator.requests.map(({ path }) => path).filter((path) => path.includes(`/nodes/${node}/`));

describe('while a node hangs that a command is not about', () => {
  test('every everyday card comes and says what was not checked, and a node that is known to hang is only pinged', async () => {
    await open({ ssh: true });
    await hangs('ovh4');
    await world.oscar.says('cluster status');
    await world.oscar.reads('4 of 4 nodes up', NOT_CHECKED);
    const cards = {
      'replication list': 'replication jobs',
      'backup list': 'Last successful',
      'task list': 'INCOMPLETE',
      'update list': 'Updates UNKNOWN on ovh4',
      'replication missing': 'without a known current copy',
      'start 115': 'start CT 115',
      'stop 117': 'stop CT 117',
      'migrate 102': 'move CT 102',
      // It has the most free memory, and would be the first choice.
      'ct create fresh': 'one of its guests may already use',
    };
    let lastQuestions: readonly string[] = [];
    for (const [line, words] of Object.entries(cards)) {
      const before = questionsTo('ovh4').length;
      await world.oscar.says(line);
      await world.oscar.reads(words, 'Not checked: ovh4');
      lastQuestions = questionsTo('ovh4').slice(before);
    }
    expect(lastQuestions.filter((path) => !path.endsWith('/version'))).toEqual([]);
    expect(world.writes()).toEqual([]);
  });

  test('a guest starts although that node was the address of the bot', async () => {
    await open({ asks: ['ovh4', 'ovh1'] });
    await world.polls();
    await hangs('ovh4');
    await world.oscar.says('start 115');
    await world.oscar.reads('start CT 115', NOT_CHECKED);
    await world.oscar.runsIt();
    await world.becomes('done');
    expect(world.guest(115)?.running).toBe(true);
  });

  test('the guest of another node, which is off, is recovered', async () => {
    await open({ ssh: true, asks: ['ovh2', 'ovh3', 'ovh4'] });
    // Only from its answer to monitoring does the bot know that the address of `ovh3` is not that of `ovh1`.
    await world.polls();
    await expect
      .poll(() => world.simulator.requests.some(({ entry, status }) => entry === 'ovh3' && status))
      .toBe(true);
    await world.simulator.unplug('ovh1');
    await hangs('ovh3');
    await world.oscar.says('recover 117 seen:"its power light is off"');
    await world.nina.reads('on ovh4 instead of ovh1', 'Not checked: ovh3, which does not answer.');
  });
});

test('a cluster that hangs as a whole is shown as last seen, before monitoring has missed it', async () => {
  await open();
  await world.polls();
  world.simulator.hang({ times: ALWAYS });
  await world.oscar.says('show 120');
  await world.nina.says('task list');
  await world.oscar.reads('NO ANSWER, last seen', 'CT 120 staging running on ovh4');
  await world.nina.reads('NO ANSWER, last seen', 'Monitoring has no saved data for task list');
});

describe('between a plan and its approval', () => {
  test('a bystander that falls silent asks for no new approval', async () => {
    await open();
    await world.oscar.says('ct create fresh node:ovh1 replicate:no');
    await world.nina.reads('create CT 100 fresh');
    await hangs('ovh4');
    await world.nina.clicks('Approve');
    await world.becomes('done');
    expect(await requestCount()).toBe(1);
    expect(world.guest(100)?.node).toBe('ovh1');
  });

  test.each([
    { reveals: 'nothing', address: '10.1.0.120/24', state: 'done' },
    { reveals: 'a guest with the same address', address: '10.1.0.115/24', state: 'waiting' },
  ] as const)(
    'a bystander that begins to answer and reveals $reveals leaves the start $state',
    async ({ address, state }) => {
      await open();
      const { config } = world.simulator.world.guest(120)!;
      config['net0'] = String(config['net0']).replace('10.1.0.120/24', address);
      await hangs('ovh4');
      await world.oscar.says('start 115');
      await world.oscar.reads('start CT 115', NOT_CHECKED);
      await answersAgain('ovh4');
      await world.oscar.runsIt();
      if (state === 'waiting') await world.oscar.reads('Address conflict', 'CT 120 staging');
      await world.becomes(state);
      expect(await requestCount()).toBe(state === 'done' ? 1 : 2);
      expect(world.guest(115)?.running).toBe(state === 'done');
    },
  );
});

describe('a command waits', () => {
  test('for the node that it is about, and tells the asker so on Slack and on Discord', async () => {
    const server = await startDiscord();
    onTestFinished(() => server.stop());
    await open({ discord: server });
    const oscar = atDiscord(server, world)('oscar');
    world.simulator.onRequest({ path: '/nodes/ovh4/lxc/120/status', times: 2 }, { kind: 'delay', ms: 4_000 });
    await world.oscar.says('show 120');
    oscar.uses('ct show', { vmid: '120' });
    await oscar.reads('Waiting for ovh4…');
    const cards = await Promise.all([
      world.oscar.reads('CT 120 staging: running'),
      oscar.reads('CT 120 staging: running'),
    ]);
    for (const card of cards) expect(card).not.toContain('does not answer');
    // Slack cannot take the note away, so it must promise nothing that has come true by now.
    expect(world.oscar.waitingNotes()).toEqual([expect.stringMatching(/^\W*Waiting for ovh4…\s*$/)]);
    expect([...world.oscar.sees(), ...oscar.sees()].join()).not.toContain('answer follows');
    expect(world.nina.waitingNotes()).toEqual([]);
    await expect.poll(() => oscar.sees().join()).not.toContain('Waiting for ovh4');
    expect(server.violations).toEqual([]);
  });

  test('for a node that is slow over SSH, if it is among all that are to be updated', async () => {
    await open({ ssh: true });
    const isSlow = { kind: 'delay', ms: 2_200 } as const;
    world.simulator.onSsh({ node: 'ovh2', verb: 'node.maintenance', mode: 'dry-run' }, isSlow);
    world.simulator.onSsh({ node: 'ovh2', verb: 'hello', times: ALWAYS }, isSlow);
    await world.oscar.says('node update all');
    expect(await world.nina.seesRequest('update')).not.toContain('does not answer');
  });

  test('for every node of a site that is slow as a whole', async () => {
    await open();
    world.simulator.onRequest({ path: /^\/nodes\//, times: ALWAYS }, { kind: 'delay', ms: 2_200 });
    world.simulator.onRequest({ times: ALWAYS }, { kind: 'delay', ms: 1_200 });
    await world.oscar.says('cluster status');
    expect(await world.oscar.reads('4 of 4 nodes up')).not.toContain('answer');
  });
});
