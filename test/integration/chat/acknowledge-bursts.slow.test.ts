import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { afterEach, expect, test, vi } from 'vitest';
import type { SqlStore } from '../../../adapters/store/index.ts';
import type { DiscordDriver } from '../../contract/discord-driver.ts';
import { UNLIMITED } from '../../support/fakes/no-rate-limits.ts';
import { openPlatformWorld, type PlatformWorld } from '../../support/fakes/platform-world.ts';

/** Whoever gets no acknowledgement within three seconds reads that the bot failed, however busy it is with others. */

const MANY = 12;

let world: PlatformWorld;
afterEach(() => world?.close());

/** How many were acknowledged when the second command got to work. */
function whenSecondBegins(store: SqlStore, acknowledged: () => number): Promise<number> {
  const begins = store.firstSeen.bind(store);
  let begun = 0;
  return new Promise((resolve) => {
    vi.spyOn(store, 'firstSeen').mockImplementation((...delivery) => {
      begun += 1;
      if (begun === 2) resolve(acknowledged());
      return begins(...delivery);
    });
  });
}

test('many commands at once are all acknowledged on Slack before the second one begins', async () => {
  world = await openPlatformWorld('Slack over Socket Mode', { limits: UNLIMITED });
  const { driver } = world.wire;
  let acknowledged = 0;
  const second = whenSecondBegins(world.store, () => acknowledged);
  const says = async () => {
    await driver.says('alice', 'whoami');
    acknowledged += 1;
  };
  await Promise.all(Array.from({ length: MANY }, says));
  expect(await second).toBe(MANY);
});

test('many commands at once are all acknowledged on Discord before the second one begins', async () => {
  world = await openPlatformWorld('Discord', { limits: UNLIMITED });
  const { discord, place } = world.wire.driver as DiscordDriver;
  // As they leave the bot: Discord's stand-in shares its processor and reads them late.
  let acknowledged = 0;
  const count = (message: unknown) => {
    const { request } = message as { request: { path: string } };
    if (/^\/.*interactions\/.*\/callback/.test(request.path)) acknowledged += 1;
  };
  subscribe('undici:client:sendHeaders', count);
  try {
    const second = whenSecondBegins(world.store, () => acknowledged);
    const alice = discord.user('alice');
    for (let n = 0; n < MANY; n += 1) alice.uses('whoami', {}, { channel: place.channel });
    expect(await second).toBe(MANY);
  } finally {
    unsubscribe('undici:client:sendHeaders', count);
  }
});
