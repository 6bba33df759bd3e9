import { expect, test } from 'vitest';
import { hasChangedMeanwhile, sortFindings } from '../../../../handlers/schedules/access/nightly.ts';
import { type AccessFinding, accessFinding, toKnownFinding } from '../../../../handlers/ssh/grants/compare.ts';
import { formatStamp } from '../../../../src/core/plans/plan.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';

const BY_HAND = { ...accessFinding('foreign', 103, 'a key of root'), user: 'root' };
const ON_JUMP_HOST = accessFinding('unknown', 'jump', 'a key of nobody');
const IN_ACCOUNT = { ...accessFinding('wrong', 103, 'other keys'), user: 'alice-hub' };
const goneUntil = (at: number) => accessFinding('gone', 104, 'is gone', { grant: granted({ until: formatStamp(at) }) });
const GONE = goneUntil(NOW + 1000);

interface Night {
  readonly found?: AccessFinding[];
  readonly reported?: AccessFinding[];
  readonly skipped?: string[];
}

// biome-ignore format: one case on each line
test.each<[string, Night, AccessFinding[], AccessFinding[], number]>([
  ['posts and remembers a key that was added by hand', { found: [BY_HAND] }, [BY_HAND], [BY_HAND], 0],
  ['posts only what is new, and counts the rest', { found: [BY_HAND, ON_JUMP_HOST], reported: [BY_HAND] }, [ON_JUMP_HOST], [BY_HAND, ON_JUMP_HOST], 1],
  ['leaves an account that differs from its grant to the alert', { found: [IN_ACCOUNT] }, [], [], 0],
  ['posts the lost guest of a grant that has a second left', { found: [GONE] }, [GONE], [GONE], 0],
  ['says nothing about a grant that has ended', { found: [goneUntil(NOW)] }, [], [], 0],
  ['forgets what has been mended', { reported: [BY_HAND] }, [], [], 0],
  ['remembers what it could not check', { reported: [BY_HAND, ON_JUMP_HOST], skipped: ['103'] }, [], [BY_HAND], 0],
  ['remembers once what it finds again in a guest that it skips', { found: [GONE], reported: [GONE], skipped: ['104'] }, [], [GONE], 1],
])('the nightly check %s', (_, { found = [], reported = [], skipped }, news, known, older) => {
  const sorted = sortFindings(found, reported.map(toKnownFinding), new Set(skipped), NOW);
  expect(sorted).toEqual({ news, known: known.map(toKnownFinding), older });
});

const records = (grants: Grant[], busy?: number) => ({
  grants: Map.groupBy(grants, ({ vmid }) => vmid),
  isBusy: (vmid: number) => vmid === busy,
});

test.each([
  ['counts if nothing has happened', records([granted()]), false],
  ['counts if only another guest has changed', records([granted(), granted({ vmid: 104 })], 104), false],
  ['is dropped if a run has begun there', records([granted()], 103), true],
  ['is dropped if its grant has changed', records([granted({ sudo: true })]), true],
  ['is dropped if its grant was removed', records([]), true],
])('what the nightly check has read in a guest %s', (_, after, expected) => {
  expect(hasChangedMeanwhile(103, records([granted()]), after)).toBe(expected);
});
