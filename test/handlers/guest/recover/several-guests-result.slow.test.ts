import { expect, test } from 'vitest';
import { lastNightOf } from '../../../../adapters/simulator/cluster/demo-past.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { openSpareWorld } from '../../../support/fakes/spare-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openUntidySite } from '../../../support/fakes/untidy-site.ts';
import { closedCard } from '../../../support/platforms/closed-card.ts';
import type { SlackMessage } from '../../../support/platforms/slack.ts';

/** The cards of a recovery as they stand before anybody presses Details, so that a new sentence shows in the diff. */

async function expectGolden(message: SlackMessage, name: string): Promise<void> {
  // The clock of a story runs on while the test does.
  const text = closedCard(message)
    .replace(/\d\d:\d\d(:\d\d)?/g, 'HH:MM')
    .replace(/\d+ min\b/g, 'N min');
  await expect(text).toMatchFileSnapshot(`../../../fixtures/golden/cards/${name}.txt`);
}

async function askToRecover(world: World, node: string): Promise<SlackMessage> {
  await world.simulator.unplug(node);
  await letTimePass(world, 8);
  await world.oscar.says(`recover ${node}`);
  await world.nina.reads('Approval needed');
  return world.nina.screen('Approval needed');
}

async function approve(world: World): Promise<SlackMessage> {
  await world.nina.clicks('Approve');
  const stateLater = async () => {
    for (const clock of [world.tasks, world.clock]) clock.passes(3000);
    world.simulator.haRound();
    return (await world.request()).state;
  };
  await expect.poll(stateLater, { interval: 100, timeout: 120_000 }).toMatch(/done|failed/);
  await world.nina.reads('Recovery PARTLY done', 'Next: ');
  return world.nina.screen('Recovery PARTLY done', 'Next: ');
}

test('a recovery of awkward guests names all that stay down, and Details has root’s whole line for each', {
  timeout: 240_000,
}, async () => {
  const world = await openUntidySite();
  const plan = await askToRecover(world, 'pve2');
  await expectGolden(plan, 'recover-plan');
  const result = await approve(world);
  await expectGolden(result, 'recover-partly-failed');
  for (const card of [plan, result]) {
    const opened = world.slack.visibleText(card);
    expect(opened.match(/^# For (CT|VM) \d+ \w+, as root on pve\d:\n! pvecm nodes .* start \d+$/gm)).toHaveLength(5);
  }
});

test('a recovery that leaves one guest out says until when it stays down, and why', { timeout: 240_000 }, async () => {
  const world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 0 } });
  world.simulator.backups.addRunOfEachJob(lastNightOf(world.simulator.world));
  await letTimePass(world, 4, 2);
  await askToRecover(world, 'ovh1');
  await expectGolden(await approve(world), 'recover-left-out');
});

test('a recovery on the spare says each consequence once, and its result keeps root’s line on the card', async () => {
  const world = await openSpareWorld();
  await world.dies('prod', 3);
  const plan = await world.types('recover virt1 cluster:spare seen:"I pulled its plug"');
  await expectGolden(plan.message, 'recover-on-spare-plan');
  expect(plan.request?.plan.risks.map(({ code }) => code)).toEqual(
    expect.arrayContaining(['older-copy', 'runs-twice']),
  );
  await world.approves(plan);
  await expectGolden((await world.finishes(plan)).message, 'recover-on-spare-result');
});
