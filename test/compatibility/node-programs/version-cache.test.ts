import { expect, test } from 'vitest';
import { ProgramVersions } from '../../../src/core/old-programs/version-cache.ts';

function nodeWith(version: string) {
  const node = { version, asked: 0, now: 0 };
  const ask = async () => {
    node.asked += 1;
    return node.version;
  };
  const versions = new ProgramVersions(ask, { now: () => node.now, wait: async () => undefined }, (_, asking) =>
    asking(),
  );
  return { node, isNew: () => versions.isAtLeast('ovh1', '1.5') };
}

test('the looks of one command ask a node for its version once', async () => {
  const { node, isNew } = nodeWith('1.10.0');
  expect([...(await Promise.all([isNew(), isNew()])), await isNew(), node.asked]).toEqual([true, true, true, 1]);
});

test('an update counts at once, and a step back after half a minute', async () => {
  const { node, isNew } = nodeWith('1.4.0');
  expect(await isNew()).toBe(false);
  node.version = '1.5.0';
  expect(await isNew()).toBe(true);
  node.version = '1.4.0';
  node.now += 30_000;
  expect(await isNew()).toBe(false);
});

test.each(['', 'unknown', 'v1.4.0', '1.x', '2'])('a version that reads "%s" is not new enough', async (version) => {
  expect(await nodeWith(version).isNew()).toBe(false);
});
