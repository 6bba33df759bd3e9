import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

test('a node that refuses the account is not driven to a ban, and is monitored again soon after the mend', async () => {
  const world = await openTestWorld({ ssh: true, watch: true, simulator: { speed: 0 } });
  const { simulator } = world;
  const minutesPass = async (minutes: number) => {
    for (let minute = 0; minute < minutes; minute += 1) {
      for (const clock of [world.clock, world.tasks]) clock.passes(toMs(MINUTE));
      await world.polls();
    }
  };
  const sshd = simulator.sshd('ovh1');
  sshd.allowsAccount = false;
  sshd.cut();
  await minutesPass(20);
  expect(sshd.refusedLogins.length).toBeGreaterThan(2);
  expect(sshd.refusedLogins.length).toBeLessThanOrEqual(6);

  sshd.allowsAccount = true;
  const before = simulator.sshCalls.length;
  await minutesPass(5);
  const asked = simulator.sshCalls.slice(before).filter(({ node }) => node === 'ovh1');
  expect(asked.map(({ request }) => request?.verb)).toContain('system.facts');
});
