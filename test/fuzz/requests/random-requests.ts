import type { World } from '../../support/fakes/bot-world.ts';
import { mountWish, someWish, type Wish } from './expected-changes.ts';
import { Appointment, FATES } from './scheduled-run.ts';
import type { Dice } from './seeded-random.ts';

/** A request for several guests, for a set time, or with a mount. */
export interface Draw {
  readonly text: string;
  /** What the story has come to, if this request works. */
  readonly sorts: readonly string[];
  readonly wish?: Wish;
  readonly appointment?: Appointment;
}

/** What the story has not `met` yet comes more often. */
export function drawRequest(world: World, dice: Dice, met: ReadonlySet<string>): Draw {
  const { simulator } = world;
  const isNew = (sort: string) => !met.has(sort);
  const comes = (sort: string) => dice.chance(isNew(sort) ? 0.15 : 0.04);
  const node = dice.pick(simulator.nodes);
  if (comes('mount')) {
    const wish = mountWish(130 + dice.below(70), node);
    return { text: wish.text, wish, sorts: ['mount'] };
  }
  const appointment = new Appointment(world, dice, dice.prefer(FATES, isNew));
  if (comes('a node at a set time')) {
    const text = `node ${dice.pick(['reboot', 'drain', 'update'])} ${node} down:yes ${appointment.option}`;
    return { text, appointment, sorts: ['a node at a set time'] };
  }
  const isLater = dice.chance(FATES.some(isNew) ? 0.85 : 0.3);
  const wish = someWish(simulator, dice, isLater && dice.chance(0.2) ? 1 : 2 + dice.below(2), isNew);
  const sorts = wish.vmids.length > 1 ? [wish.aim, isLater ? 'several at a set time' : 'several at once'] : [];
  if (!isLater) return { text: wish.text, wish, sorts };
  return { text: `${wish.text} ${appointment.option}`, wish, appointment, sorts };
}
