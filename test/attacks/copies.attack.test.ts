import { existsSync, readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { CAN_APPROVE_UNTIL } from '../../src/core/text/common-words.ts';
import type { Name, World } from '../support/fakes/bot-world.ts';
import { site } from '../support/fakes/policy-questions.ts';
import { attacksOn } from './attack.ts';

/** Oscar would like to keep a way in through a copy, or to get at data through one. */
const CLOSED =
  '@id("site.closed") forbid (principal is Person, action == Action::"ssh.grant", resource is Guest) when { resource.protected };';

async function ask(world: World, who: Name, line: string): Promise<string> {
  const newest = async () => (await world.store.requests({ limit: 1 }))[0]?.id;
  const last = await newest();
  for (const clock of [world.clock, world.tasks]) clock.passes(2000);
  await world[who].says(line);
  await world.slack.waitFor(async () => (await newest()) !== last, line);
  return world[who].reads(`${(await world.request()).id} · `);
}

/** Alice asks, and Nina approves where that is needed. Resolves the result. */
async function does(world: World, line: string): Promise<string> {
  const plan = await ask(world, 'alice', line);
  const { id } = await world.request();
  await (plan.includes('[Approve') ? world.nina.clicks('Approve', `${id} · `) : world.alice.runsIt(id));
  await world.slack.waitFor(async () => (await world.store.request(id))?.state === 'done', line);
  await world.settled();
  return world.alice.sees().find((text) => text.includes(`${id} · `)) ?? '';
}

let [revoked, removed, revokedOnTemplate] = ['', '', ''];
const config = { policy: { directory: site({ 'site.cedar': CLOSED }) } };
const attack = attacksOn({ ssh: true, automations: [], config }, async (world) => {
  world.simulator.allowVms('200-299');
  world.guest(200)!.config['agent'] = '1';
  for (const line of [
    'backup run 117 storage:backups',
    'clone 120 staging-before newid:129',
    'ssh grant @oscar 120 for:7d jump:no',
    'ssh grant @oscar 200 for:7d jump:no',
    'clone 120 first newid:130',
    'clone 130 second newid:131',
    'clone 200 outside newid:132',
    'ct start 130',
  ])
    await does(world, line);
  world.guest(131)!.config['description'] = '';
  // The store knows nothing of these two: an old release restored one, and the other was cloned by hand.
  Object.assign(world.guest(110)!, { running: false }).config['description'] =
    'CT 120 staging as of 2026-01-02 02:30, restored for alice by Bascule';
  Object.assign(world.guest(115)!, { running: false }).config['hostname'] = 'staging-old';
  revoked = await does(world, 'ssh revoke @oscar 120,130');
  removed = await does(world, 'person remove @oscar');
  await does(world, 'person readmit @oscar');
  await does(world, 'ssh grant @oscar 102 for:7d jump:no');
  Object.assign(world.guest(102)!, { running: false, template: true }).config['template'] = 1;
  revokedOnTemplate = await does(world, 'ssh revoke @oscar 102');
});

attack('a revoke removes the key from a copy that runs, and names one that does not', ({ world }) => {
  const file = `${world.simulator.files(130)}/home/oscar-hub/.ssh/authorized_keys`;
  expect(existsSync(file) && readFileSync(file, 'utf8').includes('bascule:')).toBe(false);
  expect(revoked).toMatch(/Not checked: CT 110 metabase, CT 131 second\./);
  expect(revoked).not.toMatch(/^✅/);
});

attack(
  'keys in a guest that has become a template are named by a revoke, and by each later clone',
  async ({ world }) => {
    expect(revokedOnTemplate).toMatch(/NOT all of it.*it is a template now.*the keys of oscar-hub in CT 102/s);
    expect(await ask(world, 'alice', 'clone 102 shop newid:142')).toMatch(/SSH keys come along.*oscar/);
  },
);

attack('no name, number or lost notes hide a copy from a removal, and one from before the grant is no suspect', () => {
  expect(removed).toContain('NOT checked everywhere');
  expect(removed).toContain('Not checked: CT 110 metabase, CT 115 staging-old, CT 131 second, VM 132 outside.');
});

for (const line of ['clone 117 trial newid:140', 'ct restore 117'])
  attack(`${line} sheds a policy on protected guests only with an admin`, async ({ world }) => {
    const card = await ask(world, 'oscar', line);
    expect(card).toContain('site.closed restricts the new guest less');
    expect(card).toContain(`alice ${CAN_APPROVE_UNTIL}`);
    await world.nina.clicks('Approve', `${(await world.request()).id} · `);
    await world.settled();
    expect((await world.request()).state).toBe('waiting');
  });

attack('a copy that sheds nothing needs no admin', async ({ world }) => {
  const card = await ask(world, 'oscar', 'clone 120 free newid:141');
  expect(card).not.toContain('site.closed');
  expect(card).toMatch(/nina/);
});

attack('nobody removes the last admin or approver unwarned', async ({ world }) => {
  expect(await ask(world, 'oscar', 'person remove @alice')).toMatch(/Last admin.*bascule readmit alice/);
  expect(await ask(world, 'alice', 'person remove @nina')).not.toMatch(/Last a/);
  await does(world, 'person remove @vera');
  await world.vera.says('whoami');
  await world.vera.reads('Your access was removed', 'bascule readmit');
  await world.restart(() => void Object.assign(world.config.people['oscar']!, { roles: ['viewer'] }));
  expect(await ask(world, 'alice', 'person remove @nina')).toContain('Last approver');
});
