import type { World } from '../../support/fakes/bot-world.ts';
import { type ExpectedChange, mountChange, randomChange } from './expected-changes.ts';
import { SCENARIOS, ScheduledRun } from './scheduled-run.ts';
import type { SeededRandom } from './seeded-random.ts';

/** A request for several guests, for a set time, or with a mount. */
export interface RandomRequest {
  readonly text: string;
  /** What the story has come to, if this request works. */
  readonly sorts: readonly string[];
  readonly expected?: ExpectedChange;
  readonly scheduled?: ScheduledRun;
}

/** What the story has not `met` yet comes more often. */
export function randomRequest(world: World, random: SeededRandom, met: ReadonlySet<string>): RandomRequest {
  const { simulator } = world;
  const isNew = (sort: string) => !met.has(sort);
  const comes = (sort: string) => random.chance(isNew(sort) ? 0.15 : 0.04);
  const node = random.pick(simulator.nodes);
  if (comes('mount')) {
    const expected = mountChange(130 + random.below(70), node);
    return { text: expected.text, expected, sorts: ['mount'] };
  }
  const scheduled = new ScheduledRun(world, random, random.prefer(SCENARIOS, isNew));
  if (comes('a node at a set time')) {
    const text = `node ${random.pick(['reboot', 'drain', 'update'])} ${node} down:yes ${scheduled.option}`;
    return { text, scheduled, sorts: ['a node at a set time'] };
  }
  const isLater = random.chance(SCENARIOS.some(isNew) ? 0.85 : 0.3);
  const expected = randomChange(simulator, random, isLater && random.chance(0.2) ? 1 : 2 + random.below(2), isNew);
  const sorts =
    expected.vmids.length > 1 ? [expected.changeKind, isLater ? 'several at a set time' : 'several at once'] : [];
  if (!isLater) return { text: expected.text, expected, sorts };
  return { text: `${expected.text} ${scheduled.option}`, expected, scheduled, sorts };
}
