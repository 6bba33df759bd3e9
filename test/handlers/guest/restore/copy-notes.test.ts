import { expect, test } from 'vitest';
import { copyDescription, withAddressWarningBeforeMarker } from '../../../../handlers/guest/restore/copy-notes.ts';
import { RUN_MARKER } from '../../../../src/core/plans/plan.ts';

test('the notes of a copy that still has the addresses of its original do not begin like the finished ones', () => {
  const finished = copyDescription({ type: 'lxc', vmid: 110, name: 'metabase' }, 'today', 'oscar');
  const warned = withAddressWarningBeforeMarker(finished);
  expect(warned.startsWith(finished)).toBe(false);
  expect(warned.split('\n')).toEqual([finished.split('\n')[0], expect.stringMatching(/^Do not start/), RUN_MARKER]);
});
