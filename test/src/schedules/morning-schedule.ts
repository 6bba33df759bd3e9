import { vi } from 'vitest';
import { defineSchedule, type ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { OPS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

export const HOUR = 3_600_000;
const PERMIT = `@id("site.morning")
permit (principal == Automation::"morning", action in [Action::"ct.start", Action::"ct.stop"], resource);`;

/** Opens a world whose only schedule is `morning`. It is due at seven past each hour, and may start and stop containers. */
export async function openWithSchedule(options: WorldOptions = {}, { rules = '', budget = 3 } = {}) {
  const runs: string[] = [];
  const morning = { does: async (_context: ScheduleContext): Promise<unknown> => undefined };
  async function run(context: ScheduleContext) {
    runs.push(context.cluster);
    await morning.does(context);
  }
  const world = await openTestWorld({
    ...options,
    automations: [
      defineSchedule({ name: 'morning', summary: 'What the tests say', schedule: '7 * * * *', budget, run }),
    ],
    simulator: { speed: 0 },
    cluster: { alerts: [{ slack: OPS }], ...options.cluster },
    config: { policy: { directory: site({ 'site.cedar': `${PERMIT}\n${rules}` }) }, ...options.config },
  });
  return { world, morning, runs };
}

/** Lets time pass and waits for a whole tick of the bot, which expires requests and then runs what is due. */
export async function passes(world: World, ms: number): Promise<void> {
  world.clock.passes(ms);
  const expire = vi.spyOn(world.bot.requests, 'expire');
  await world.slack.waitFor(() => expire.mock.calls.length > 1);
  expire.mockRestore();
  await world.settled();
}
