import { expect, test } from 'vitest';
import { grantsToEnd, hasLeftLongAgo, isRemovalDue } from '../../../../handlers/schedules/access/leavers.ts';
import type { HeldAccess } from '../../../../handlers/ssh/grants/plan-revoke.ts';
import type { QueuedAccess } from '../../../../handlers/ssh/grants/queue.ts';
import { formatStamp } from '../../../../src/core/plans/plan.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { granted } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';

const [SECOND, MINUTE, DAY] = [1000, 60_000, 86_400_000];
const [LEFT, FIRST_ROUND] = [NOW - 9 * DAY, NOW - 5 * DAY];

const grant = (vmid: number, from = LEFT - DAY, more: Partial<Grant> = {}) =>
  granted({ vmid, from: formatStamp(from), until: undefined, ...more });
const endingAt = (at: number) => grant(103, LEFT - DAY, { until: formatStamp(at) });
const queued = (kind: QueuedAccess['kind'], one: Grant) => ({ kind, grant: one }) as QueuedAccess;

// biome-ignore format: one case on each line
test.each<[string, Partial<HeldAccess>, number[]]>([
  ['loses the grants in all guests', { grants: [grant(103), grant(104)] }, [103, 104]],
  ['loses two accounts of one guest by one request', { grants: [grant(103), grant(103, LEFT, { user: 'deploy' })] }, [103]],
  ['loses a grant that has a second left', { grants: [endingAt(NOW + SECOND)] }, [103]],
  ['needs no request for a grant that has run out', { grants: [endingAt(NOW)] }, []],
  ['loses a grant from the moment of leaving', { grants: [grant(103, LEFT)] }, [103]],
  ['keeps a grant that was given just after leaving', { grants: [grant(103, LEFT + SECOND), grant(104)] }, [104]],
  ['keeps a grant from just before the first round', { grants: [grant(103, FIRST_ROUND - SECOND)] }, []],
  ['loses a grant that was given from the first round on', { grants: [grant(103, FIRST_ROUND)] }, [103]],
  ['loses a grant that waits for its guest to start', { queued: [queued('grant', grant(103, LEFT + DAY))] }, [103]],
  ['needs no request where the removal waits already', { grants: [grant(103), grant(104)], queued: [queued('revoke', grant(103))] }, [104]],
  ['loses a grant of which only old keys wait to be removed', { grants: [grant(103)], queued: [queued('keys', grant(103))] }, [103]],
  ['has no access by a mere removal of old keys', { queued: [queued('keys', grant(103))] }, []],
])('somebody who has left %s', (_, held, vmids) => {
  const ending = grantsToEnd({ grants: [], queued: [], requested: [], ...held }, { leftAt: LEFT, since: FIRST_ROUND, now: NOW });
  expect(ending.map(({ vmid }) => vmid)).toEqual(vmids);
});

const tried = (ago: number) => ({ first: NOW - ago, last: NOW - ago, request: 'r1' });

test.each<[string, Parameters<typeof isRemovalDue>[0], string, boolean]>([
  ['is asked for at once', undefined, 'r2', true],
  ['is not asked for again during the pause', tried(SECOND), 'r2', false],
  ['is asked for again after the pause, whatever else is open', tried(MINUTE), 'r2', true],
  ['is not asked for again while its request is open', tried(DAY), 'r1', false],
])('the end of a leaver’s grant %s', (_, last, id, expected) => {
  expect(isRemovalDue(last, [{ id }], NOW)).toBe(expected);
});

test.each([
  ['a day ago is news', DAY, false],
  ['more than a day ago is no news', DAY + 1, true],
])('a departure %s', (_, ago, expected) => {
  expect(hasLeftLongAgo(NOW - ago, NOW)).toBe(expected);
});
