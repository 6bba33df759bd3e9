import { expect, test } from 'vitest';
import { answeredAgainNews } from '../../../../../src/monitoring/detectors/unanswered/news.ts';
import { type AlertState, alertStateOf, worldWith } from '../../alert-state.ts';
import { NOW } from '../../sample-resources.ts';

test.each<[true | undefined, AlertState]>([
  [undefined, 'resolved'],
  [true, 'no longer seen'],
])('questions had no answer; that one of them was dropped is %s', (isUnproven, alertState) => {
  const alert = { since: NOW - 900, isUnproven, questions: [{ source: 'api', topic: 'disks', node: 'ovh1' }] };
  const end = answeredAgainNews('unanswered/ovh1', alert as never, NOW, worldWith());
  expect([alertStateOf(end), end.kind]).toEqual([alertState, 'monitored-again']);
});
