import fc from 'fast-check';
import type { EVENTS } from './events.ts';
import type { DEEDS } from './person.ts';
import type { Site, SiteGuest } from './site.ts';

export type StepName = keyof typeof EVENTS | keyof typeof DEEDS;

/**
 * The second part chooses among the ways in which the step can happen at that moment. It is a number from 0 to 99, or the
 * name of one way, which outlasts changes to the cards. A step that cannot happen is left out.
 */
export type Step = readonly [name: StepName, choice: number | string];

export interface Story {
  readonly site: Site;
  readonly steps: readonly Step[];
}

type Weights = Partial<Record<StepName, number>>;

const sometimes = <T>(value: fc.Arbitrary<T>, oneIn: number) =>
  fc.oneof(
    { withCrossShrink: true },
    { arbitrary: fc.constant(undefined), weight: oneIn - 1 },
    { arbitrary: value, weight: 1 },
  );
const flag = (oneIn: number) => sometimes(fc.constant(true as const), oneIn);

const guestWith = (covers: readonly NonNullable<SiteGuest['cover']>[]): fc.Arbitrary<SiteGuest> =>
  fc.record({
    isVm: flag(2),
    dataDisk: fc.constantFrom(undefined, undefined, 'in backups', 'left out', 'left out'),
    isOnHdd: flag(4),
    isTiedToNode: flag(5),
    cover: sometimes(fc.constantFrom(...covers), 3),
  });

const siteThat = (is: Site['is'], covers: Parameters<typeof guestWith>[0]): fc.Arbitrary<Site> =>
  fc.record({
    is: fc.constant(is),
    guests: fc.array(guestWith(covers), { minLength: 1, maxLength: 2 }),
    isOnLvm: flag(4),
    onlyRootDeletes: flag(4),
  });

/** A shorter story is simpler, and one with another choice is not. So steps are dropped, and never changed. */
function stepsOf(weights: Weights, most: number): fc.Arbitrary<Step[]> {
  const names = Object.entries(weights).flatMap(([name, weight]) => Array<StepName>(weight).fill(name as StepName));
  const step = fc.noShrink(fc.tuple(fc.constantFrom(...names), fc.nat(99)));
  return fc
    .tuple(...Array.from({ length: most }, () => fc.option(step, { freq: 12, nil: undefined })))
    .map((steps) => steps.filter((one) => one !== undefined));
}

const EVERYDAY: Weights = {
  'a disk is added': 2,
  'a disk is replaced': 1,
  'a disk is left out of backups': 1,
  'a backup will fail': 1,
  'a start will fail': 2,
  'the bot restarts': 1,
  'two hours pass': 1,
  'a day passes': 2,
};
const TROUBLE: Weights = { 'a node is lost': 8, 'a storage is disabled': 3, 'she stops a guest': 1 };
const FIRST_AID: Weights = { 'she acts': 6, 'she starts a guest': 1 };
const CARDS: Weights = { 'she acts': 1 };
const REPAIR: Weights = { 'a node boots': 1 };
const LATER: Weights = {
  'she acts': 6,
  'a storage is enabled': 3,
  'she asks what fills a storage': 1,
  'she starts a guest': 1,
  'a day passes': 1,
};
const TIDYING: Weights = { 'she deletes what a card offers to delete': 1 };

/**
 * Steps that are drawn evenly would seldom get past a recovery. So a story has acts, each with its own weights, and its
 * trouble comes twice. `moves` and `standby` weigh what matters most beside a spare.
 */
function stepsWith(moves: number, standby: number): fc.Arbitrary<Step[]> {
  const trouble = { ...TROUBLE, 'she moves a guest': moves };
  const firstAid = { ...FIRST_AID, 'a standby copy starts': standby };
  const acts = [
    [stepsOf(EVERYDAY, 2), stepsOf(trouble, 1), stepsOf(firstAid, 1), stepsOf(CARDS, 1)],
    [stepsOf({ ...EVERYDAY, ...LATER }, 1), stepsOf(REPAIR, 1), stepsOf(LATER, 2)],
    [stepsOf({ ...trouble, 'she moves a guest': 2 * moves, 'she acts': 6 }, 1), stepsOf(firstAid, 1)],
    [stepsOf(REPAIR, 1), stepsOf(LATER, 1), stepsOf(TIDYING, 2)],
  ];
  return fc.tuple(...acts.flat()).map((all) => all.flat());
}

export const stories: fc.Arbitrary<Story> = fc.oneof(
  fc.record({ site: siteThat('a cluster', ['replica', 'replica and HA']), steps: stepsWith(1, 0) }),
  fc.record({ site: siteThat('a host and its spare', ['standby copy']), steps: stepsWith(8, 3) }),
);

/** The host sends copies to its spare every hour, and goes on with that once it is back. */
export const storiesWithCopies: fc.Arbitrary<Story> = fc
  .tuple(siteThat('a host and its spare', ['hourly copy']), stepsWith(2, 1))
  .map(([{ guests, onlyRootDeletes, is }, steps]) => ({
    site: {
      is,
      onlyRootDeletes,
      guests: guests.map((guest) => ({ ...guest, cover: guest.cover ?? 'hourly standby' })),
    },
    steps: steps.flatMap((step): Step[] => (step[0] === 'a node boots' ? [step, ['two hours pass', 0]] : [step])),
  }));
