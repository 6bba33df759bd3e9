import fc from 'fast-check';
import { expect, test } from 'vitest';
import { SEED, storyCount } from '../../../support/setup/extent.ts';
import { FINDS } from './finds.ts';
import { describeViolation, type Violation } from './judge.ts';
import { type Played, play } from './play.ts';
import { shrink } from './shrink.ts';
import { type Step, stories, storiesWithCopies } from './stories.ts';

// Nodes fail and return, disks change, starts and backups fail, and a tired person follows the cards. The simulator knows
// which data exists where, and `judge.ts` compares that with what plans and cards have declared.
//
// Every landing plays the finds and the sample, which together must take less than two minutes. So this file does not
// belong into .ci/dear-files.txt.

/** Each gets far: to a return, the way home or a deletion. */
const SAMPLE = [880007, 880011, 880015, 880016, 880020, 880023, 880027, 880032, 880034, 880037, 880050];

const SAMPLE_WITH_COPIES = [33, 36];

const askedFor = process.env['BASCULE_OUTAGES'];
const fresh = Array.from({ length: Number(askedFor ?? storyCount(300)) }, (_, index) => SEED + index);

const kindOf = ({ by, breach }: Violation): string => `${by} ${breach}`;
const KNOWN: readonly string[] = FINDS.flatMap(({ stillFails = [] }) => stillFails);
const isNew = (violation: Violation): boolean => !KNOWN.includes(kindOf(violation));

/** The site and the steps can be pasted into `finds.ts`. */
function describe({ story, violations, transcript }: Played): string {
  const steps = story.steps.map((step) => `  ${JSON.stringify(step)},`);
  const found = violations.map(describeViolation);
  return [transcript, '', ...found, `site: ${JSON.stringify(story.site)},`, 'steps: [', ...steps, '],'].join('\n');
}

async function playSeed(seed: number, kind = stories): Promise<Played> {
  const [story] = fc.sample(kind, { seed, numRuns: 1, unbiased: true });
  const played = await play(story!, isNew);
  if (process.env['BASCULE_STORY']) console.log(describe(played));
  const violation = played.violations.find(isNew);
  if (!violation) return played;
  const shortest = await shrink(played, (other) => kindOf(other) === kindOf(violation));
  const repeat = `BASCULE_SEED=${seed} BASCULE_OUTAGES=1`;
  return expect.fail(`${describe(shortest)}\nThis is the shortest story of the seed. To repeat it: ${repeat}`);
}

if (askedFor === undefined) {
  for (const { fault, stillFails, ...story } of FINDS)
    test(`${stillFails ? 'it is still so' : 'it no longer happens'} that ${fault}`, async () => {
      const played = await play(story, () => false);
      expect(played.story.steps[0]).toEqual(story.steps[0]);
      expect(played.violations.map(kindOf)[0], describe(played)).toBe(stillFails?.[0]);
    });

  test('no story of the sample loses data or leaves it behind unsaid, although they recover, return and delete', async () => {
    const acts: Played['acts'][number][] = [];
    for (const seed of SAMPLE) acts.push(...(await playSeed(seed)).acts);
    const green = acts.filter(({ isGreen }) => isGreen).map(({ by }) => by);
    const deleting = acts.filter(({ hasDeleted }) => hasDeleted).map(({ by }) => by);
    expect(green).toEqual(expect.arrayContaining(['recover', 'node return', 'shutdown', 'restore']));
    expect(deleting).toEqual(expect.arrayContaining(['disk remove', 'root']));
  });

  test.for([undefined, 'hourly standby'] as const)(
    'she gets through the recovery on a spare, so that it is judged (cover: %s)',
    async (cover) => {
      const steps: Step[] = [
        ['two hours pass', 'all'],
        ['a node is lost', 'pve1'],
        ['she acts', 'button recover off in spare'],
      ];
      const played = await play({ site: { is: 'a host and its spare', guests: [{ cover }] }, steps }, () => false);
      expect(played, describe(played)).toMatchObject({ acts: [{ by: 'recover', isGreen: true }], violations: [] });
    },
  );

  test('no story with ZFS copies loses data, although standbys start and their sender returns', async () => {
    const told: string[] = [];
    for (const seed of SAMPLE_WITH_COPIES) told.push((await playSeed(seed, storiesWithCopies)).transcript);
    expect(told.join('\n')).toMatch(/ROOT types on spare1: [\s\S]*zfs hold[\s\S]*WORLD a node boots/);
  });
}

for (const seed of fresh.filter((one) => one % 3 === 0))
  test(`no card loses the data of a site with ZFS copies, with seed ${seed}`, async () =>
    void (await playSeed(seed, storiesWithCopies)));

for (const seed of fresh)
  test(`no card loses data or leaves it behind unsaid, with seed ${seed}`, async () => void (await playSeed(seed)));
