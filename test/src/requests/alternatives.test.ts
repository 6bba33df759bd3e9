import { expect, test } from 'vitest';
import { asAlternativeTo, isWithdrawnBy } from '../../../src/requests/alternatives.ts';

const parent = { command: 'ct recover', requester: 'alice', state: 'waiting' } as const;

test.each([
  ['the same command of the same person', {}, {}, true],
  ['that command for a VM', {}, { command: 'vm recover' }, true],
  ['the same command of a colleague', {}, { requester: 'bob' }, false],
  ['a command that only prepares it', {}, { command: 'task stop' }, false],
  ['anything, once it runs', { state: 'running' }, {}, false],
  ['anything, once its result is unknown', { state: 'in-doubt' }, {}, false],
] as const)('whether a request is withdrawn by its button for %s', (_name, ofParent, ofNew, isWithdrawn) => {
  expect(isWithdrawnBy({ ...parent, ...ofParent }, { ...parent, ...ofNew })).toBe(isWithdrawn);
});

test.each([
  ['an alternative keeps', 'ct destroy', { vmid: '1', at: '22:00', reason: 'old' }],
  ['another command does not get', 'task stop', { vmid: '1' }],
])('%s the set time and the reason', (_name, command, expected) => {
  const request = { command: 'ct destroy', options: { vmid: '1', confirm: '1', at: '22:00', reason: 'old' } };
  expect(asAlternativeTo(request, { label: 'Other', command, options: { vmid: '1' } }).options).toEqual(expected);
});
