import { expect, test } from 'vitest';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { saidOf } from '../recorded-cases.ts';
import { NOW } from '../sample-resources.ts';

test('a recorded backup server that sleeps each day is told once as off', () => {
  expect(saidOf('13').filter((said) => said.startsWith('error'))).toHaveLength(1);
});

test('a storage that sleeps by day is told again when it does not come back', () => {
  const watch = new DetectorDriver();
  const at = (hours: number, status: string) =>
    gistOf(
      watch.sees(
        '/cluster/resources',
        [
          { type: 'node', node: 'ovh2', status: 'online' },
          { type: 'storage', storage: 'pbs', node: 'ovh2', shared: 1, status },
        ],
        NOW + hours * HOUR,
      ),
    );
  const told: string[] = [];
  // On from 2 to 4 on two nights, and not on the third.
  for (let hour = 2; hour < 76; hour += 0.25) {
    const on = hour % 24 >= 2 && hour % 24 < 4 && hour < 50;
    told.push(...at(hour, on ? 'available' : 'unknown').map((gist) => `${Math.floor(hour)} ${gist}`));
  }
  expect(told).toEqual(['4 storage-offline error opens', '26 storage-ok info ends', '51 storage-offline error opens']);
});
