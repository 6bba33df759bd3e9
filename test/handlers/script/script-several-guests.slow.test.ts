import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, test } from 'vitest';
import { simulatedScriptsOf } from '../../../adapters/simulator/node-program/site-scripts.ts';
import { wantedAllowances } from '../../../src/config/wanted-allowances.ts';
import { OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';

const folder = mkdtempSync(join(tmpdir(), 'bascule-scripts-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'tidy.sh');
let world: World;
let ran: string[];
afterEach(() => world?.close());

const allowOnNodes = () => world.simulator.allowOnNodes(wantedAllowances(world.config, 'off'));
const timeComes = async () =>
  world.clock.passes((await world.becomes('approved')).plan.at!.epochMs - world.clock.now());

async function open(settings: object = {}, { failsIn = 0, policy = '' } = {}): Promise<World> {
  writeFileSync(file, '#!/bin/sh\necho sweeping {run}\n');
  writeFileSync(join(folder, 'site.cedar'), policy);
  const scripts = { tidy: { summary: 'Tidy up', file, guests: [102, 103, 104], ...settings } };
  const config = { scripts, ...(policy && { policy: { directory: folder } }) };
  world = await openWorld({ ssh: true, automations: [], config });
  allowOnNodes();
  for (const vmid of [102, 103, 104]) world.guest(vmid)!.config.tags = `fleet;no${vmid}`;
  ran = [];
  simulatedScriptsOf(world.simulator.world).set('tidy', ({ guest, node, values }) => {
    ran.push([guest?.vmid ?? node, ...values].join(' '));
    return { output: `printed-${guest?.vmid}\n`, exit: guest?.vmid === failsIn ? 3 : 0 };
  });
  return world;
}

test('a script is shown once, runs in each guest with the tag, and keeps its output private', async () => {
  const { oscar, nina, vera } = await open();
  await oscar.says('script tidy tag:fleet');
  const card = await nina.seesRequest('script tidy in 3 guests', 'A failure stops the rest');
  expect(card.match(/echo sweeping \{run\}/g)).toHaveLength(1);
  await nina.clicks('Approve');
  expect((await oscar.reads('Done: ', 'Exit code 0')).match(/Show output/g)).toHaveLength(1);
  expect(ran).toEqual(['102', '103', '104']);
  expect(JSON.stringify([vera.sees(), world.slack.world.calls])).not.toContain('printed-');
  await oscar.clicks('Show output');
  await oscar.reads('printed-102', 'printed-103', 'printed-104');
  await nina.says(`script output ${(await world.request()).id} vmid:nutrition`);
  expect(await nina.reads('printed-103')).not.toContain('printed-102');
});

test('output is shown only of the guests whose files one may read', async () => {
  const policy =
    '@id("site.no") forbid (principal, action == Action::"file.contents", resource is Guest) when { resource.tags.contains("no103") };';
  const { oscar, nina } = await open({}, { policy });
  await oscar.says('script tidy 102,103');
  await nina.clicks('Approve');
  await oscar.clicks('Show output');
  expect(await oscar.reads('printed-102', 'may not read')).not.toContain('printed-103');
  await oscar.says(`script output ${(await world.request()).id} vmid:103`);
  await oscar.reads('No output of');
});

test.each(['card', 'private'])('a failure stops the rest, with output: %s', async (output) => {
  const { oscar, nina } = await open({ output }, { failsIn: 103 });
  await oscar.says('script tidy 103,102');
  await nina.clicks('Approve');
  const card = await oscar.reads('FAILED, 0 of 2 done', 'Exit code 3', 'Not begun: 102');
  expect(card.includes('printed-103')).toBe(output === 'card');
  expect(card.includes('[Show output]')).toBe(output === 'private');
  expect(ran).toEqual(['103']);
});

test('a requester who may not end a risky script alone still keeps it from the next guest', async () => {
  const { oscar, nina } = await open();
  const agent = world.simulator.nodeProgram(world.guest(102)!.node);
  const answer = agent.answer.bind(agent);
  const end = Promise.withResolvers<void>();
  agent.answer = async (input) => {
    const answered = await answer(input);
    if (ran.length > 0) await end.promise;
    return answered;
  };
  await oscar.says('script tidy 102,103');
  await nina.clicks('Approve');
  await expect.poll(() => ran, { timeout: 10_000 }).toEqual(['102']);
  await oscar.says(`run cancel id:${(await world.request()).id}`);
  await oscar.reads('another operator must stop it too');
  end.resolve();
  await oscar.reads('Stopped, 1 of 2 done');
  expect(ran).toEqual(['102']);
});

test.each([
  ['102,103', {}, ['102', '103']],
  ['', { guests: [103] }, ['103']],
  ['', { guests: undefined, nodes: ['ovh1'] }, ['ovh1']],
])('script tidy %s waits for its time, with %o', async (target, settings, places) => {
  const { oscar, nina } = await open(settings);
  await oscar.says(`script tidy ${target} at:22:00`);
  await nina.clicks('Approve');
  await oscar.reads('Approved for');
  expect(ran).toEqual([]);
  await timeComes();
  await world.becomes('done');
  expect(ran).toEqual(places);
});

test('a script that has changed since its approval does not run at its time', async () => {
  const { oscar, nina } = await open();
  await oscar.says('script tidy 102,103 at:22:00');
  await nina.clicks('Approve');
  await oscar.reads('Approved for');
  await world.restart(() => writeFileSync(file, '#!/bin/sh\necho other\n'));
  allowOnNodes();
  await timeComes();
  await oscar.reads('NOT run', 'Version of the script', 'instead of');
  expect(ran).toEqual([]);
});

const own = { pattern: '[a-z]+', default: 'x' };
const options = { at: own, tag: own, pool: own };

test('own options named at, tag and pool stay the script’s, also for the rest of a failed run', async () => {
  const { oscar, nina } = await open({ options }, { failsIn: 102 });
  expect(world.slack.visibleText(await oscar.opens('script tidy tag:fleet pool:c'))).toContain('Guest');
  await oscar.says('script tidy tag:b pool:c at:a vmid:tag:fleet');
  await nina.clicks('Approve');
  expect(await oscar.reads('FAILED, 0 of 3')).toMatch(/go on with the rest.*at:a/);
  expect(ran).toEqual(['102 a b c']);
});

test.each([
  ['102,103', { risk: 'destructive' }, 'can destroy data'],
  ['102 at:22:00', { risk: 'destructive' }, 'cannot wait for a set time'],
  ['tag:fleet', { guests: [102, 103] }, 'The config does not name'],
  ['tag:fleet', { guests: [103] }, 'no list, tag or pool'],
])('script tidy %s is refused with %o', async (typed, settings, why) => {
  const { alice } = await open(settings);
  await alice.says(`script tidy ${typed}`);
  await alice.reads(why);
  expect(await world.store.requests({})).toEqual([]);
});

test.each([
  ['102,nutr', '102,103'],
  ['tag:fl', 'tag:fleet'],
])('%s is completed', async (typed, value) => {
  await open();
  const actor = { platform: 'slack', id: PEOPLE.oscar.slack, name: 'oscar' } as const;
  const place = { platform: 'slack', channel: OPS } as const;
  const query = { actor, place, command: 'script tidy', option: 'vmid', options: {}, typed, limit: 25 };
  expect(await world.bot.receiver.complete(query)).toContainEqual(expect.objectContaining({ value }));
});
