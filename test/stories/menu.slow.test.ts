import { afterEach, expect, test } from 'vitest';
import { openWorld, type Somebody, type World } from '../support/fakes/bot-world.ts';
import { site } from '../support/fakes/policy-questions.ts';

/** The commands that somebody may run are remembered, but never beyond what the policies were told. */

let world: World;
afterEach(() => world?.close());

async function isOffered(person: Somebody, command: string): Promise<boolean> {
  const answers = () => person.sees().filter((text) => text.includes(command));
  const before = answers().length;
  await person.says(`help ${command}`);
  return !(await world.slack.waitFor(() => answers()[before])).includes('No help for');
}

test('help follows the person and read-only mode at once', async () => {
  world = await openWorld();
  const { alice, oscar, vera } = world;
  expect(await isOffered(oscar, 'ct stop')).toBe(true);
  expect(await isOffered(vera, 'ct stop')).toBe(false);
  await alice.says('readonly on reason:"storage moves"');
  await alice.reads('storage moves');
  expect(await isOffered(oscar, 'ct stop')).toBe(false);
});

test('help follows the clock', async () => {
  const policy = `@id("site.mornings")
    forbid (principal, action == Action::"ct.stop", resource) when { context.minuteOfDay >= 720 };`;
  world = await openWorld({ automations: [], config: { policy: { directory: site({ 'house.cedar': policy }) } } });
  const { clock, oscar } = world;
  const HOUR = 3_600_000;
  clock.passes(30 * HOUR - (clock.now() % (24 * HOUR)));
  expect(await isOffered(oscar, 'ct stop')).toBe(true);
  clock.passes(12 * HOUR);
  expect(await isOffered(oscar, 'ct stop')).toBe(false);
});
