import { expect, test } from 'vitest';
import { recoveryPlan, runOnSite, type SiteGuest, type SiteStory, upidOf } from '../scripted-site.ts';

const ONE = [{ vmid: 1 }];
const TWO = [{ vmid: 1 }, { vmid: 2, seconds: 90 }];
const THREE = [...TWO, { vmid: 3 }];
const AWAY = { cutOff: 'the bot was away', rows: [{}, { state: 'intent', upid: upidOf(1) }] } satisfies SiteStory;

const recover = (guests: readonly SiteGuest[], story: SiteStory, isNodeUp = false) =>
  runOnSite([guests.map((guest) => recoveryPlan(guest, isNodeUp))], story);

// biome-ignore format: this is a table
test.each<[string, readonly SiteGuest[], SiteStory, string, string, RegExp]>([
  ['a guest waits for those of an earlier start order', [{ vmid: 1, startOrder: 1, seconds: 90 }, { vmid: 2, startOrder: 2 }], {}, 'adopt1 adopt2 restore1 restore2 +2 +1 start1 start2', 'done', /^$/],
  ['but not for those of another node', [{ vmid: 1, mayNotFit: true }, { vmid: 2, node: 'ovh3', seconds: 90 }], {}, 'adopt1 adopt2 restore1 restore2 +1 start1 +2 start2', 'done', /^$/],
  ['a failed restore costs only its guest', TWO, { refuses: ['restore1'] }, 'adopt1 adopt2 restore1 restore2 return1 +2 start2', 'failed', /^1 of 8 steps/],
  ['nothing begins if the node is back', TWO, { isNodeBack: true }, '', 'failed', /^no guest was started: ovh2 is back/],
  ['a node that returns stops the open restores, and gets their guests back', THREE, { at: { 20: { isNodeBack: true } } }, 'adopt1 adopt2 restore1 restore2 stop1 stop2 return1 return2 home1 home2', 'failed', /^ovh2 is back/],
  ['a guest that runs by then stays', TWO, { at: { 70: { isNodeBack: true } } }, 'adopt1 adopt2 restore1 restore2 +1 start1 stop2 return2 home2', 'failed', /^ovh2 is back/],
  ['a cancel stops them too, and starts nothing', TWO, { at: { 20: { isCancelled: true } } }, 'adopt1 adopt2 restore1 restore2 stop1 stop2 return1 return2', 'failed', /on request/],
  ['no guest starts whose address answers', ONE, { at: { 20: { isAddressTaken: true } } }, 'adopt1 restore1 +1 return1', 'failed', /not done, it is in use/],
  ['so does one without the API', ONE, { at: { 50: { isApiDown: true }, 950: { isApiDown: false } } }, 'adopt1 restore1 start1', 'done', /^$/],
  ['a cancel ends that wait, and the card says what stays', ONE, { at: { 50: { isSshDown: true }, 300: { isCancelled: true } } }, 'adopt1 restore1 +1', 'failed', /on request\nGiving .* did not work: no route/],
  ['a target that is lost is not waited for', ONE, { at: { 50: { isSshDown: true, isTargetLost: true } } }, 'adopt1 restore1 +1', 'failed', /cannot be checked: no route/],
  ['a guest is given back once its target can be reached again', ONE, { at: { 10: { isSshDown: true }, 20: { isNodeBack: true }, 300: { isSshDown: false } } }, 'adopt1 restore1 stop1 return1 home1', 'failed', /^ovh2 is back[^\n]*$/],
  ['after a long absence, a node that has returned gets its guest back', ONE, { ...AWAY, isNodeBack: true }, '+1 return1 home1', 'failed', /^[^\n]*$/],
  ['and a restored guest stays if that node is still off', ONE, AWAY, '+1', 'failed', /not done, since the bot was away/],
])('%s', async (_, guests, story, log, state, note) => {
  expect(await recover(guests, story)).toMatchObject({ log, state, note: expect.stringMatching(note) });
});

// biome-ignore format: this is a table
test.each<[string, SiteStory, string, string]>([
  ['are restored although it answers', { isNodeBack: true, isAddressTaken: true }, 'adopt1 adopt2 restore1 restore2 +1 start1 +2 start2', 'done'],
  ['are given back after a cancel, and not started there', { isNodeBack: true, at: { 20: { isCancelled: true } } }, 'adopt1 adopt2 restore1 restore2 stop1 stop2 return1 return2', 'failed'],
])('guests whose node is up %s', async (_, story, log, state) => {
  expect(await recover(TWO, story, true)).toMatchObject({ log, state });
});

test.each([false, true])(
  'a restore is recorded after a long absence, also if the node is back: %s',
  async (isNodeBack) => {
    expect(await recover(ONE, { ...AWAY, isNodeBack })).toMatchObject({ records: 1 });
  },
);

// biome-ignore format: this is a table
test.each<[string, readonly SiteGuest[], SiteStory, string]>([
  ['two restores of a node run at once', THREE, {}, 'restore1 restore2 +1 restore3 +2 +3'],
  ['a restore that may not fit waits for those that do', [{ vmid: 1, mayNotFit: true }, { vmid: 2 }], {}, 'restore2 +2 restore1 +1'],
  ['a quarter of an hour without SSH only delays the starts and the next restore', THREE, { at: { 50: { isSshDown: true }, 950: { isSshDown: false } } }, 'restore1 restore2 +1 +2 restore3 +3'],
])('%s', async (_, guests, story, restores) => {
  const { log, state } = await recover(guests, story);
  expect(log.match(/restore\d|\+\d/g)?.join(' ')).toBe(restores);
  expect([state, log.match(/start\d/g)?.length]).toEqual(['done', guests.length]);
});
