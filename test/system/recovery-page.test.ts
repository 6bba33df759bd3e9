import { afterAll, beforeAll, expect, test } from 'vitest';
import { openShells, type Shells } from '../../adapters/simulator/shell/index.ts';
import { type CrashWorld, openCrashWorld, until } from './crash-world.ts';

/**
 * Somebody has nothing but the page: the bot is off and a node has died. Only lines out of the Markdown are typed, into
 * the shells of the simulated nodes.
 */
let crashWorld: CrashWorld;
let shells: Shells;
let page: string;
beforeAll(async () => {
  // HA stands still: what it does by itself is no part of this.
  crashWorld = await openCrashWorld(20, 1);
  shells = await openShells(crashWorld.simulator);
  for (const vmid of [101, 102])
    expect(await shells.type('ovh1', `pvesh create /nodes/ovh1/vzdump --vmid ${vmid} --storage backups`)).toEqual(FINE);
  crashWorld.simulator.replicationRound();
  const bot = await crashWorld.bot({ file: `${crashWorld.folder}/page.sqlite` });
  await crashWorld.says('alice', 'recovery plan');
  const files = () => crashWorld.seen().find((text) => text.includes('file recovery-plan-off.md:'));
  page = (await until('the page is in the channel', files)).split('file recovery-plan-off.md:\n')[1]!;
  await bot.kill();
});
afterAll(async () => {
  await shells?.close();
  await crashWorld?.close();
});

const FINE = { out: '', err: '', code: 0 };

interface Typed {
  readonly on: string;
  readonly lines: string;
}

/** Every block of a part with the node on which the page wants it typed. */
function blocks(heading: string): readonly Typed[] {
  const part = page.split(/^(?=## )/m).find((one) => one.startsWith(`## ${heading}`))!;
  let on = '';
  return part.split('\n\n').flatMap((block) => {
    on = /^### Type on (\S+)/.exec(block)?.[1] ?? /, typed on (\S+)$/.exec(block)?.[1] ?? on;
    const lines = /^```sh\n(.*)\n```/s.exec(block)?.[1];
    return lines === undefined ? [] : [{ on, lines }];
  });
}

/** Guests that run, by name. */
const running = () =>
  [...crashWorld.simulator.world.state.guests.values()].flatMap(({ running, config, node }) =>
    running ? [`${config['hostname'] ?? config['name']} on ${node}`] : [],
  );

test('after a node has died, the lines of its page start its guests elsewhere, and nothing runs twice when it is back', async () => {
  const { simulator } = crashWorld;
  const lost = running().filter((name) => name.endsWith(' on ovh1'));
  expect(lost).toEqual(['proxy on ovh1', 'off-query on ovh1', 'wiki on ovh1', 'docker-prod on ovh1']);
  simulator.world.receives.cut('117-0');
  await simulator.unplug('ovh1');
  const quorum = await shells.type('ovh2', 'pvecm status; pvecm nodes');
  expect(quorum.out).toMatch(/Quorate: +Yes/);
  expect(quorum.out).not.toContain('ovh1');

  const typed = blocks('If ovh1 fails');
  expect(typed).toHaveLength(3);
  for (const { on, lines } of typed) expect(await shells.type(on, lines), lines).toEqual(FINE);
  expect(simulator.world.receives.waiting).toEqual([]);
  const names = () => running().map((name) => name.split(' ')[0]!);
  for (const name of ['proxy', 'off-query', 'wiki']) expect(names().filter((one) => one === name)).toEqual([name]);

  await simulator.plug('ovh1');
  simulator.replicationRound();
  for (const name of ['proxy', 'off-query', 'wiki']) expect(names().filter((one) => one === name)).toEqual([name]);
  expect(running()).not.toContain('wiki on ovh1');
  // Its newer data is still there for whoever wants it.
  expect(simulator.world.state.jobs.get('117-0')).toMatchObject({ disable: true });
});

test('lines that are typed after the node is back stop at its name and change nothing', async () => {
  const before = running();
  for (const { on, lines } of blocks('If ovh1 fails')) {
    const { out, code } = await shells.type(on, lines);
    expect(out).toMatch(/ ovh1$/m);
    expect(code).not.toBe(0);
  }
  expect(running()).toEqual(before);
});

test('when a whole site has died, the page brings the quorum back and then its guests', async () => {
  const { simulator } = crashWorld;
  await simulator.unplug('ovh3');
  await simulator.unplug('ovh2');
  const [first] = blocks('If ovh2 fails').filter(({ on }) => on);
  const refused = await shells.type(first!.on, first!.lines);
  expect(refused.code).not.toBe(0);
  expect(running().filter((name) => name.startsWith('mongodb'))).toEqual([]);
  const expected = /Only when you have seen that all missing nodes are off, type `(.*?)`/.exec(page)![1]!;
  expect(await shells.type('ovh1', expected)).toEqual(FINE);
  expect(await shells.type(first!.on, first!.lines)).toEqual(FINE);
  expect(running()).toContain('mongodb on ovh1');
});
