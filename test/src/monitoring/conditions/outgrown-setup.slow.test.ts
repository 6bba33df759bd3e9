import { expect, test } from 'vitest';
import { DAY, HOUR, MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import type { WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** The site grew before the bot first looks: it has one address, and a token that cannot replicate. */
async function openGrownSite(options: WorldOptions = {}) {
  const world = await openTestWorld({
    watch: true,
    automations: [],
    asks: ['ovh1'],
    simulator: { speed: 0 },
    ...options,
  });
  const role = world.simulator.world.state.roles.get('BasculeOperate')!;
  role.privs = role.privs.filter((name) => name !== 'VM.Replicate');
  async function cardsAfter(step: number) {
    for (let poll = 0; poll < 3; poll++) {
      world.clock.passes(toMs(step));
      world.tasks.passes(toMs(step));
      await world.polls();
      await world.bot.incidents.tick();
      await world.settled();
    }
    return world.alice.sees().filter((text) => /^[^“\n]*NOT READY/.test(text));
  }
  return { world, cardsAfter };
}

test('one card names all gaps, is not repeated, and can be accepted with no end', async () => {
  const { world, cardsAfter } = await openGrownSite();
  expect(await cardsAfter(5 * MINUTE)).toEqual([expect.stringMatching(/If ovh1 fails.*VM\.Replicate.*bascule init/s)]);
  await world.restart();
  expect(await cardsAfter(DAY)).toHaveLength(1);
  const alert = async () => (await world.store.incidents({ states: ['open'] })).find(({ key }) => key === 'setup');
  await world.alice.says(`alert silence id:${(await alert())?.id} reason:intended`);
  await world.alice.runsIt();
  await world.becomes('done');
  expect(await cardsAfter(40 * DAY)).toHaveLength(1);
  expect(await alert()).toMatchObject({ heldFor: 'silenced' });
});

test.each<[string, WorldOptions]>([
  ['a watching bot', { cluster: { readonly: true } }],
  ['a token that only reads', { token: 'bascule@pve!watch' }],
  ['a config that accepts them', { cluster: { systems: { ignore: ['setup/rights'] } } }],
])('with %s, the card is silent about rights', async (_, options) => {
  const { cardsAfter } = await openGrownSite(options);
  expect(await cardsAfter(5 * MINUTE)).toEqual([expect.not.stringContaining('VM.Replicate')]);
});

test('the card does not come during an outage', async () => {
  const { world, cardsAfter } = await openGrownSite();
  await world.simulator.unplug('ovh4');
  expect(await cardsAfter(HOUR)).toEqual([]);
});
