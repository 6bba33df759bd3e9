import { expect, test } from 'vitest';
import { drawnCard } from '../../../support/fakes/wording.ts';
import { cardContext, moved, of, T } from './failover-samples.ts';

test('the title follows a guest that has moved on, but not a list that still shows it on the failed node', () => {
  const titleWith = (node: string) =>
    drawnCard(of(moved(103, 'robotoff', T - 60)), { ...cardContext, nodeOfGuest: () => node }).title;
  expect(titleWith('ovh4')).toBe('Failover from ovh2: 103 robotoff is now on ovh4');
  expect(titleWith('ovh2')).toBe('Failover from ovh2: 103 robotoff runs on ovh3');
});
