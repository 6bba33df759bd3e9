import { test } from 'vitest';
import { showOlderStoreAlert } from '../../../src/restart/older-store-alert.ts';
import { ALERT, openRestartWorld } from './restart-world.ts';

test('the alert about a restored store keeps its card and Allow changes, also if monitoring starts just after it', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  const { bot, clock, config, store } = world;
  const at = clock.now() - 1000;
  const older = { from: at, until: at, held: ['off'], proof: 'A task is unknown.' };
  await showOlderStoreAlert(older, at, { config, store, incidents: bot.incidents });
  await world.alice.reads(ALERT, '[Allow changes]');
});
