import { expect, test } from 'vitest';
import { copyPlan, runOnSite, type SiteGuest, type SiteStory } from '../scripted-site.ts';

const NO_ROOM = { state: 'failed', result: 'storage-full', note: 'no room' } as const;

// biome-ignore format: this is a table
test.each<[string, SiteGuest, SiteStory, string, string, RegExp]>([
  ['all fit', { vmid: 1 }, {}, 'restore1 +1 start1 restore2 +2 start2', 'done', /^$/],
  ['one is stopped for lack of room, and the next goes on', { vmid: 1, writes: 60 }, {}, 'restore1 stop1 restore2 +2 start2', 'failed', /^1 of 4 steps.*\nRestoring.*tank of ovh1 had only 5.GiB/],
  ['a process that resumes the run goes on too', { vmid: 1 }, { rows: [NO_ROOM] }, 'restore2 +2 start2', 'failed', /no room/],
  ['any other failure ends the run', { vmid: 1 }, { refuses: ['restore1'] }, 'restore1', 'failed', /failed: refused/],
])('in a list of restores, %s', async (_, first, story, log, state, note) => {
  const ended = await runOnSite([[copyPlan(first), copyPlan({ vmid: 2, writes: 10 })]], story);
  expect(ended).toMatchObject({ log, state, note: expect.stringMatching(note) });
});

test('what the stopped restore has left is named at the end', async () => {
  const plan = copyPlan({ vmid: 1, writes: 60 });
  const pause = { ...plan.steps[1]!, name: 'pause', stays: 'The pause stays.' };
  const { note } = await runOnSite([[{ ...plan, steps: [pause, ...plan.steps] }, copyPlan({ vmid: 2 })]]);
  expect(note).toContain('The pause stays.');
});
