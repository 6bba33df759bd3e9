import { expect, test } from 'vitest';
import { asAlternativeTo, isWithdrawnBy } from '../../../src/requests/alternatives.ts';

const planFor = (...ids: string[]) => {
  const members = ids.map((id) => ({ target: { kind: 'guest', id, name: id } as const }));
  return ids.length > 1 ? { ...members[0]!, members } : members[0]!;
};
const plan = planFor('1', '2');
const parent = { cluster: 'prod', command: 'ct recover', requester: 'alice', state: 'waiting', plan } as const;

test.each([
  ['the same command of the same person', {}, {}, true],
  ['that command for a VM', {}, { command: 'vm recover' }, true],
  ['the same command of a colleague', {}, { requester: 'bob' }, false],
  ['a command that only prepares it', {}, { command: 'task stop' }, false],
  ['the same guests in another order', {}, { plan: planFor('2', '1') }, true],
  ['only one of its guests', {}, { plan: planFor('1') }, false],
  ['their twins in another cluster', {}, { cluster: 'spare' }, false],
  ['anything, once it runs', { state: 'running' }, {}, false],
  ['anything, once its result is unknown', { state: 'in-doubt' }, {}, false],
] as const)('whether a request is withdrawn by its button for %s', (_name, ofParent, ofNew, isWithdrawn) => {
  expect(isWithdrawnBy({ ...parent, ...ofParent }, { ...parent, ...ofNew })).toBe(isWithdrawn);
});

test.each([
  ['an alternative keeps', 'ct destroy', {}, { vmid: '1', at: '22:00', reason: 'old' }],
  ['another command does not get', 'task stop', {}, { vmid: '1' }],
  ['another cluster does not get', 'ct destroy', { cluster: 'spare' }, { vmid: '1', cluster: 'spare' }],
])('%s the set time and the reason', (_name, command, more, expected) => {
  const request = {
    cluster: 'prod',
    command: 'ct destroy',
    options: { vmid: '1', confirm: '1', at: '22:00', reason: 'old' },
  };
  expect(asAlternativeTo(request, { label: 'Other', command, options: { vmid: '1', ...more } }).options).toEqual(
    expected,
  );
});
