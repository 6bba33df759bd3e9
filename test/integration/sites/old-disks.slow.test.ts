import { expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { openUntidySite } from '../../support/fakes/untidy-site.ts';
import { closedCard } from '../../support/platforms/closed-card.ts';

async function approve(world: World): Promise<string> {
  await world.nina.clicks('Approve');
  const stateLater = async () => {
    await letTimePass(world, 0.2, 0.2);
    world.simulator.haRound();
    return (await world.request()).state;
  };
  await expect.poll(stateLater, { interval: 100, timeout: 120_000 }).toMatch(/done|failed/);
  const { state } = await world.request();
  await letTimePass(world, 2);
  return state;
}

/** The times depend on how fast the run went. */
async function expectCard(world: World, name: string, ...words: string[]): Promise<void> {
  await world.oscar.reads(...words);
  const card = closedCard(world.oscar.screen(...words))
    .replace(/(\b[A-Z]\w\w (\d+ \w{3} )?)?\d\d:\d\d( [A-Z]{3,4})?/g, 'TIME')
    .replace(/^@\w+ *\n/m, '');
  await expect(card).toMatchFileSnapshot(`../../fixtures/golden/cards/${name}.txt`);
}

test('a restored guest that never started goes back to its old disks, and no card offers to delete them', {
  timeout: 240_000,
}, async () => {
  const world = await openUntidySite();
  await world.simulator.unplug('pve2');
  await letTimePass(world, 6);
  await world.oscar.says('recover pve2 seen:"its lights are dark"');
  await approve(world);
  expect(world.guest(205)).toMatchObject({ running: false });
  const restoredOn = world.guest(205)!.node;
  await world.simulator.plug('pve2');
  await letTimePass(world, 12, 2);

  await expectCard(world, 'old-disks', 'pve2 keeps the old disks of 5');
  await world.oscar.reads('Guest DOWN: 205', 'Start 205 from its old disks');
  await world.alice.says('disk remove 205 node:pve2');
  await world.alice.reads('No disk was deleted', 'has not run since its restore');

  await world.oscar.says('node return pve2');
  await expectCard(world, 'return-plan', 'return pve2 to normal');
  await approve(world);
  await expectCard(world, 'return-result', 'only PARTLY back to normal');
  expect(world.guest(205)).toMatchObject({ node: restoredOn, running: false });
  const shown = world.oscar.sees().join('\n');
  expect(shown).toMatch(/pvesm free \S+-204-/);
  expect(shown).not.toMatch(/pvesm free \S+-205-|disk remove vmid:205/);
  expect(await world.oscar.reads('pve2 keeps the old disks of 5')).not.toContain('pve2:live');

  await world.oscar.clicks('Start 205 from its old disks');
  expect(await approve(world)).toBe('done');
  expect(world.guest(205)).toMatchObject({ node: 'pve2', running: true });
  await world.oscar.reads(`${restoredOn} keeps the old disks of 205`, 'never used', `pvesm free`);
});
