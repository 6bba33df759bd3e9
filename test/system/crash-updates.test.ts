import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packagesOf } from '../../adapters/simulator/systems/packages.ts';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { beginAt } from '../support/setup/time.ts';
import { lookInto, openCrashWorld, until } from './crash-world.ts';

/**
 * One update of two nodes, in which the bot is killed after the call of each step, before it has written down the
 * result. Each bot that starts settles the step that the last one left, and dies in the next.
 */
test('a bot that is killed at every step installs once, reboots once and brings every guest home', {
  timeout: 300_000,
}, async () => {
  const crashWorld = await openCrashWorld(60, 1);
  const { simulator } = crashWorld;
  const haRounds = setInterval(() => simulator.haRound(), 50);
  const store = { file: join(crashWorld.folder, 'updates.sqlite') };
  const killedAt = (write: number) => ({ KILL_AT: String(write), KILL_WHEN: 'before', KILL_OF: 'steps' });
  try {
    let bot = await crashWorld.bot(store, killedAt(2));
    const look = await lookInto(store);
    await crashWorld.says('oscar', 'node update ovh2,ovh4');
    await crashWorld.clicks('alice', 'Approve', 'update 2 nodes');
    const ended = async () =>
      (await look.requests()).find(({ state }) => ['done', 'failed', 'in-doubt'].includes(state));
    let kills = 0;
    for (;;) {
      await until('the bot dies, or ends the run', async () => bot.process.signalCode !== null || (await ended()), 120);
      if (await ended()) break;
      kills += 1;
      bot = await crashWorld.bot(store, killedAt(3));
    }
    const request = await ended();
    await look.close();
    expect(request?.state, `${request?.note ?? ''} ${request?.left.join('; ') ?? ''}`).toBe('done');
    expect(kills).toBeGreaterThanOrEqual((request?.plan.steps.length ?? 0) - 2);
    const count = (kind: string) => simulator.effects.all.filter((effect) => effect.kind === kind).length;
    expect([count('update.install'), count('migrate')]).toEqual([2, 4]);
    expect(packagesOf(simulator.world, 'ovh2').runningKernel).toBe('6.17.9-1-pve');
    for (const vmid of [103, 104]) expect(simulator.world.guest(vmid)).toMatchObject({ node: 'ovh2', running: true });
  } finally {
    clearInterval(haRounds);
    await crashWorld.close();
  }
});

test('a bot that is killed between noting a reboot and sending it reboots nothing, and the next one says so', async () => {
  const crashWorld = await openCrashWorld();
  const store = { file: join(crashWorld.folder, 'reboot.sqlite') };
  try {
    const first = await crashWorld.bot(store, { KILL_AT: '1', KILL_WHEN: 'after', KILL_OF: 'steps' });
    await crashWorld.says('oscar', 'node reboot ovh4 down:yes');
    await crashWorld.clicks('alice', 'Approve', 'reboot node ovh4');
    await first.ended;
    // The next bot starts when a reboot would have shown itself.
    beginAt(Date.now() + toMs(5 * MINUTE));
    await crashWorld.bot(store);
    const card = await until('the card', () =>
      crashWorld.seen().find((text) => text.includes('FAILED: reboot node ovh4')),
    );
    expect(card).toContain('ovh4 was not rebooted');
    expect(crashWorld.simulator.effects.count('node.reboot')).toBe(0);
  } finally {
    await crashWorld.close();
  }
});
