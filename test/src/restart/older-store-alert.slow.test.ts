import { test } from 'vitest';
import { showOlderStoreAlert } from '../../../src/restart/older-store-alert.ts';
import { ALERT, openRestartWorld } from './restart-world.ts';

test('the alert keeps its own card and button, also if monitoring first starts a moment after it', async () => {
  const world = await openRestartWorld({ watch: true, automations: [] });
  const { bot, clock, config, store } = world;
  const at = clock.now() - 1000;
  const older = { from: at, until: at, held: ['off'], proof: 'A task is unknown.' };
  await showOlderStoreAlert(older, at, { config, store, incidents: bot.incidents });
  await world.alice.reads(ALERT, '[Allow changes]');
});
