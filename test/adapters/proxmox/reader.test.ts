import { expect, test } from 'vitest';
import { readerOfAnswers } from './reader-of-answers.ts';

// biome-ignore format: this is a table
test.each<[string, object | undefined, object | undefined]>([
  ['without the option, no number is refused', undefined, undefined],
  ['a range that is only suggested is no rule', { lower: 500, upper: 600, unique: 1 }, undefined],
  ['an enforced one is', { lower: 500, upper: 600, unique: 1, enforce: 1 }, { lower: 500, upper: 600, isUnique: true }],
  ['its missing limits are those of Proxmox', { enforce: 1 }, { lower: 100, upper: 1_000_000, isUnique: false }],
])('of the next free vmid: %s', async (_, option, rule) => {
  expect(await readerOfAnswers({ '/cluster/options': { 'next-id': option } }).nextIdRule()).toEqual(rule);
});

test.each([
  [{}, false],
  [{ enable: 0 }, false],
  [{ enable: 1 }, true],
  [{ enable: 1_799_000_000 }, true],
])('with the options %j, the datacenter’s firewall is on: %s', async (options, isOn) => {
  expect(await readerOfAnswers({ '/cluster/firewall/options': options }).isFirewallOn()).toBe(isOn);
});
