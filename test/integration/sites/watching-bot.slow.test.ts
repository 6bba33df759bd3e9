import { hostname } from 'node:os';
import { expect, test } from 'vitest';
import { SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { REGULAR_LABEL } from '../../../src/core/alerts/expected-offer.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { MONITORING_VERBS } from '../../../src/core/verbs/index.ts';
import { MINUTE, open } from '../../src/incidents/news-world.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a watching bot sets and ends silences under the usual policies, but not after readonly on', async () => {
  const directory = site({
    'site.cedar': `@id("site.two") forbid (principal, action == Action::"alert.silence", resource) unless { context.approvers >= 1 };`,
  });
  const { world } = await open({ readonly: true }, { policy: { directory } });
  await world.oscar.says('alert silence node:ovh2 for:2h');
  await world.nina.clicks('Approve');
  await world.oscar.runsIt('nina approved');
  await world.becomes('done', 'alert silence');
  const [silence] = await world.bot.incidents.silences('off');
  await world.oscar.says(`alert unsilence ${silence!.id}`);
  await world.oscar.runsIt('end the silence');
  await world.becomes('done', 'alert unsilence');

  await world.oscar.says('readonly on reason:"stolen phone"');
  await world.oscar.reads('Read-only mode ON');
  await world.oscar.says('alert silence node:ovh3 for:2h');
  expect(await world.oscar.reads('alert silence NOT ALLOWED')).toContain('stolen phone');
});

test('a resolved card offers neither a log that the token may not read, nor a habit of which too little is known', async () => {
  const { world, take, lost, back, at, firstOpenAlert } = await open({ readonly: true });
  await take(lost());
  const { id } = await firstOpenAlert();
  await take(back({ at: at() }));
  expect(await world.oscar.reads('Resolved', 'To allow node log')).not.toMatch(
    /\[Log of|This is expected|This happens regularly/,
  );
  await world.oscar.says(`alert silence id:${id} regular:yes reason:nightly`);
  await world.oscar.reads('did not record whether a node was shut down');
});

test('on one of two nodes that allow only monitoring, the bot names its node, and takes a habit from a resolved card', async () => {
  const two = SITE_WORLDS['two-nodes']();
  const own = two.guests!.find(({ node }) => node === 'pve2');
  const guests = two.guests!.map((guest) => (guest === own ? { ...guest, name: hostname() } : guest));
  const world = await openTestWorld({
    ssh: true,
    watch: true,
    automations: [],
    simulator: { world: { ...two, guests }, speed: 0 },
    cluster: { house: {}, readonly: true, alerts: [{ slack: OPS }] },
  });
  const { bot, oscar, simulator } = world;
  for (const node of simulator.nodes) simulator.nodeProgram(node).config!.verbs = [...MONITORING_VERBS];
  async function passes(minutes: number) {
    for (let done = 0; done < minutes; done += 0.5) {
      for (const clock of [world.tasks, world.clock]) clock.passes(MINUTE / 2);
      simulator.replicationRound();
      await bot.poller.poll('off');
      await bot.incidents.tick();
    }
  }
  const newestDrop = async () => (await world.store.incidents({})).find(({ key }) => key === 'blind')!;
  await passes(3);
  await oscar.reads(MONITORING_STARTED, 'seems to run on pve2', 'heartbeat');
  await oscar.says('update list');
  await oscar.reads('--verbs update.list,update.refresh');

  await simulator.switchLine(false);
  await passes(3);
  await simulator.switchLine(true);
  await passes(1);
  await oscar.reads('Resolved', REGULAR_LABEL);
  await oscar.fills(REGULAR_LABEL, { reason: 'nightly' });
  await oscar.runsIt('NO ANSWER');
  await world.becomes('done', 'alert silence');
  await oscar.says(`alert silence id:${(await newestDrop()).id} regular:yes for:14d reason:"until the fibre comes"`);
  await oscar.reads('Replaces', 'Can hide a crash', 'for up to');
  await oscar.runsIt('Replaces');
  await expect.poll(() => bot.incidents.silences('off')).toMatchObject([{ until: expect.any(Number), accepted: [{}] }]);

  await simulator.switchLine(false);
  await passes(6);
  expect(await newestDrop()).toMatchObject({ state: 'open', heldFor: 'silenced' });
  await passes(9);
  expect((await newestDrop()).heldFor).toBeUndefined();
});
