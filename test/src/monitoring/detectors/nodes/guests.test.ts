import { expect, test } from 'vitest';
import { lose } from '../../node-timelines.ts';
import { T0, told } from '../../timeline.ts';
import { cluster, lastOfKind, task } from '../ha/ha-timelines.ts';

test('a guest that a person has started elsewhere runs from the end of its task', () => {
  const line = cluster().guest(117, 'wiki', 'ovh2', { ha: false, target: 'ovh3' });
  lose(line).until(300).guests[117]!.node = 'ovh3';
  task(line, 'vzstart', 'ovh3', 275, 281, 'OK', '117');
  expect(lastOfKind(told(line.until(400).observations), 'node-lost').facts?.recovered).toMatchObject([
    { upAt: T0 + 281 },
  ]);
});
