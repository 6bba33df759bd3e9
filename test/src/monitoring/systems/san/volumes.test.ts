import { expect, test } from 'vitest';
import { at2, BOTH, driver, everywhere, map } from './sample-answers.ts';

test('a node misses what the others see, but neither a boot disk nor what was removed everywhere', () => {
  const two = [map(BOTH), map(BOTH, 'données 2')];
  const boot = { 'ssh:ovh1/multipath': { maps: [...two, map(BOTH, 'boot')] } };
  const san = driver({ ...everywhere(...two), ...boot, ...at2(map(BOTH)) });
  expect(san.titles(6)).toEqual(['warning: SAN volume MISSING on ovh2: données 2']);
  expect(san.titles(7, everywhere(map(BOTH)))).toEqual(['info: SAN volumes of ovh2']);
  expect(san.last?.unseen).toBe(true);
});

test('a volume that a node sees again is resolved', () => {
  const san = driver();
  san.minutes(7, at2());
  expect(san.titles(1, at2(map(BOTH)))).toEqual(['info: ovh2 sees the same SAN volumes as the other nodes']);
  expect(san.last?.unseen).toBeUndefined();
});

test('a node without any volume misses them only if it had them', () => {
  expect(driver({ ...everywhere(map(BOTH)), ...at2() }).titles(7)).toEqual([]);
  expect(driver().titles(7, at2())).toEqual(['warning: SAN volume MISSING on ovh2: san-vms']);
});
