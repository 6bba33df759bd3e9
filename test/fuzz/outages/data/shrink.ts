import fc from 'fast-check';
import type { Violation } from './judge.ts';
import { type Played, play } from './play.ts';
import type { Site } from './site.ts';

/** A trait of the site, or of its guest with that index. Without a name it is that guest itself. */
type Trait = { readonly guest?: number; readonly name?: string };

function traitsOf({ is: _, guests, ...more }: Site): Trait[] {
  const namesIn = (traits: object) => Object.entries(traits).flatMap(([name, value]) => (value ? name : []));
  return [
    ...namesIn(more).map((name) => ({ name })),
    ...guests.flatMap((traits, guest) => [
      ...(guest > 0 ? [{ guest }] : []),
      ...namesIn(traits).map((name) => ({ guest, name })),
    ]),
  ];
}

function siteWith(traits: readonly Trait[], { is, guests, ...more }: Site): Site {
  const has = (guest?: number, name?: string) => traits.some((one) => one.guest === guest && one.name === name);
  const only = (all: object, guest?: number) =>
    Object.fromEntries(Object.entries(all).filter(([name]) => has(guest, name)));
  return {
    is,
    guests: guests.flatMap((all, guest) => (guest === 0 || has(guest) ? only(all, guest) : [])),
    ...only(more),
  };
}

/**
 * Drops steps and traits for as long as the story still has such a violation. It begins with the story as it was played,
 * whose choices have names: a number would choose something else once an earlier step is gone.
 */
export async function shrink(played: Played, isSame: (violation: Violation) => boolean): Promise<Played> {
  const { site, steps } = played.story;
  const [allSteps, allTraits] = [[...steps], traitsOf(site)];
  const results = new Map([[JSON.stringify(played.story), played]]);
  let shortest = played;
  const keepsRule = fc.asyncProperty(fc.subarray(allSteps), fc.subarray(allTraits), async (steps, traits) => {
    const story = { site: traits.length === allTraits.length ? site : siteWith(traits, site), steps };
    const result = results.get(JSON.stringify(story)) ?? (await play(story, isSame));
    results.set(JSON.stringify(story), result);
    if (!result.violations.some(isSame)) return true;
    shortest = result;
    return false;
  });
  await fc.check(keepsRule, { examples: [[allSteps, allTraits]], numRuns: 1 });
  return shortest;
}
