import { afterAll, beforeAll, expect, test } from 'vitest';
import { QUORUM_OK } from '../../../src/core/text/common-words.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { addFileSources, FILE, FILE_SOURCES, PHOTOS } from '../../support/fakes/file-sources.ts';

/**
 * The card of each of the five jobs waits for at most two calls of the node program in a row. The nodes hold back their
 * answers until all calls of a round have come, and they never answer a third round.
 */

let world: World;
const held: { readonly call: string; readonly release: () => void }[] = [];

beforeAll(async () => {
  world = await openWorld({ ssh: true, automations: [], simulator: { speed: 0, pbs: true, past: true } });
  const { simulator } = world;
  simulator.allowMount(PHOTOS);
  addFileSources(simulator);
  // This asks every node, so the connections are open, as monitoring keeps them.
  await world.oscar.says('ct create shop mount:nothing');
  await world.oscar.reads('lists no mount nothing');
  for (const node of simulator.nodes) {
    const agent = simulator.nodeProgram(node);
    const answer = agent.answer.bind(agent);
    agent.answer = async (input) => {
      const call = `${node} ${JSON.parse(input.toString()).verb}`;
      await new Promise<void>((release) => held.push({ call, release }));
      return answer(input);
    };
  }
});
afterAll(() => world.close());

function releaseAll(): void {
  for (const { release } of held.splice(0)) release();
}

/** A node that keeps the bot waiting gets further hellos as pings, so only those that the round needs count. */
const heldOf = (round: readonly string[]) =>
  held
    .map(({ call }) => call)
    .filter((call, at, all) => !call.endsWith(' hello') || (round.includes(call) && all.indexOf(call) === at));

const on = (node: string, ...verbs: string[]) => verbs.map((verb) => `${node} ${verb}`);
const restore = (from: string, path = FILE) => `file restore 103 ${path} from:${from}`;
/** Should the file be gone, the check for access files needs /etc/passwd and the folder of sshd's settings first. */
const LIST = on('ovh2', 'file.versions', 'file.show', 'file.show');
const { replica, server, snapshot, vzdump } = FILE_SOURCES;

test.for<[line: string, first: string[], second: string[]]>([
  ['quorum', on('ovh1', 'quorum.facts'), []],
  ['replication add 102 ovh3', [], []],
  ['ct create shop', on('ovh1', 'hello'), []],
  [
    'ct create shop mount:photos',
    ['ovh1', 'ovh2', 'ovh3', 'ovh4'].flatMap((node) => on(node, 'hello')),
    on('ovh1', 'ct.mount'),
  ],
  [
    'ct create shop ovh2 mount:photos person:alice',
    on('ovh2', 'hello'),
    [
      ...on('ovh2', 'ct.mount', 'ct.ssh.prepare', 'ct.user.ensure', 'ct.keys.set'),
      ...on('ovh1', 'jump.keys.set', 'hello'),
    ],
  ],
  [
    'ct create shop ovh2 person:alice,oscar',
    ['ovh2 hello', 'ovh1 hello'],
    [
      ...on('ovh2', 'ct.ssh.prepare', 'ct.user.ensure', 'ct.keys.set', 'ct.keys.set'),
      ...on('ovh1', 'jump.keys.set', 'jump.keys.set'),
    ],
  ],
  [
    'ssh grant alice 103,104',
    on('ovh2', 'hello', 'ct.users', 'ct.users'),
    [...on('ovh2', 'ct.user.ensure', 'ct.user.ensure'), ...on('ovh1', 'jump.keys.set', 'jump.keys.set')],
  ],
  [restore('latest'), [...LIST, ...on('ovh3', 'hello', 'file.versions')], on('ovh2', 'file.restore')],
  [restore(snapshot, '/etc/nginx'), LIST, on('ovh2', 'file.stat', 'file.restore')],
  [`${restore(snapshot)} overwrite:yes`, LIST, on('ovh2', 'file.restore', 'file.stat', 'file.show', 'file.show')],
  [restore(replica), [...LIST, ...on('ovh3', 'file.versions', 'file.pack')], on('ovh2', 'file.unpack')],
  [`${restore(server)} overwrite:no`, on('ovh2', 'file.versions'), on('ovh2', 'file.unpack')],
  [restore(vzdump), on('ovh2', 'file.versions', 'file.versions'), on('ovh2', 'file.restore')],
])('%s needs no third round of calls', async ([line, ...rounds]) => {
  releaseAll();
  // The bot forgets which programs the nodes have.
  world.clock.passes(60_000);
  await world.oscar.says(line);
  for (const round of rounds.filter(({ length }) => length > 0)) {
    await expect.poll(() => heldOf(round).sort()).toEqual(round.toSorted());
    releaseAll();
  }
  if (line === 'quorum') {
    await world.oscar.reads(QUORUM_OK);
  } else {
    const { id } = await world.becomes('waiting');
    await world.bot.requests.cancel(id, 'oscar');
  }
  expect(heldOf([])).toEqual([]);
});
