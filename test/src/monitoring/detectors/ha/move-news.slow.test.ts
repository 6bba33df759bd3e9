import { expect, test } from 'vitest';
import { story } from './ha-stories.ts';

test('a planned migration is no failure, and names who asked for it', () => {
  const { final } = story('somebody migrates a container and a VM');
  for (const { facts, dataLoss, severity } of final) {
    expect(facts?.by).toBe('alice@pve');
    expect(dataLoss?.seconds).toEqual([0, 0]);
    expect(severity).toBe('info');
  }
});

test('a stopped service that is moved is not said to run', () => {
  const [moved] = story('a stopped service is moved').final;
  expect(moved!.text).toBe('110 metabase moved from ovh2 to ovh3, stopped as before');
});
