import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CAN_APPROVE_UNTIL, NOT_ALLOWED } from '../../../src/core/text/common-words.ts';
import { enrolled, type Phone } from '../../support/fakes/authenticator.ts';
import { fastClock } from '../../support/fakes/bot-world.ts';
import { openPlatformWorld, type PlatformWorld } from '../../support/fakes/platform-world.ts';

/** Somebody has taken over Bob's chat account, and has everything of Bob's but the phone. */

const RULE = `// Whatever interrupts or destroys takes a second factor from whoever approves.
@id("site.second-factor")
forbid (principal is Person, action in [Action::"disruptive", Action::"destructive"], resource)
unless { context.secondFactor };
`;

describe.each(['Slack over Socket Mode', 'Discord'])('over %s', (name) => {
  let folder: string;
  let world: PlatformWorld;
  let phone: Phone;
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'bascule-stolen-'));
    writeFileSync(join(folder, 'site.cedar'), RULE);
    world = await openPlatformWorld(name, {
      policy: { directory: folder },
      store: { file: join(folder, 'bascule.sqlite') },
      keys: join(folder, 'keys'),
    });
    phone = await enrolled(world.config, 'bob', fastClock);
  });
  afterAll(async () => {
    await world?.close();
    rmSync(folder, { recursive: true });
  });

  test('a stolen chat account alone cannot approve what is risky, and cannot enrol itself', async () => {
    const { bot, reads, simulator, store, wire } = world;
    const { driver } = wire;
    await driver.says('alice', 'ct reboot vmid:120');
    await reads('bob', 'CT 120', `. Bob ${CAN_APPROVE_UNTIL}`, 'Each approval needs a second factor');
    for (const code of ['000000', phone.code(-600_000)]) {
      await driver.types('bob', 'Approve', { code });
      await reads('bob', 'the code is wrong');
    }
    await driver.says('bob', 'factor reset person:bob');
    await reads('bob', 'remove the second factor of Bob', 'This needs 2 approvals');
    await driver.clicks('bob', 'Approve');
    await reads('bob', NOT_ALLOWED);
    await bot.runner.settled();
    expect(simulator.effects.all).toEqual([]);
    const requests = await store.requests({});
    expect(requests.map(({ command, state, votes }) => [command, state, votes])).toEqual([
      ['factor reset', 'waiting', []],
      ['ct reboot', 'waiting', []],
    ]);
  });

  test('with the phone it does', async () => {
    const { bot, reads, store, wire } = world;
    await wire.driver.says('bob', 'run cancel id:'.concat((await store.requests({}))[0]!.id));
    await wire.driver.until(() => world.find('bob', 'Cancelled by', 'remove the second factor') !== undefined);
    await wire.driver.types('bob', 'Approve', { code: phone.code() });
    await reads('alice', 'CT 120', 'approved by Bob');
    await bot.runner.settled();
    expect((await store.requests({ states: ['done'] })).map(({ command }) => command)).toEqual(['ct reboot']);
  });
});
