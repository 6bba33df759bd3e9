import { describe, expect, test, vi } from 'vitest';
import { plainFailure } from '../../../../src/core/failure.ts';
import { MAX_UNITS_PER_CONTAINER } from '../../../../src/core/systems/systemd-units.ts';
import { compareUnitsWithOriginal } from '../../../../src/runs/steps/copy-units.ts';
import { CT, failed, inTurn } from '../scripted.ts';

describe('units have failed in the copy out of a backup', () => {
  const original = (container: object) => ({ ctunits: { state: 'ok', facts: { containers: [container] } } });
  const units = (states: Record<string, string>) =>
    original({ facts: Object.entries(states).map(([name, active]) => ({ name, active })) });
  const both = ['a.service', 'b.service'];

  const uncompared = { uncompared: both };

  // biome-ignore format: this is a table
  test.each<[string, string[], object | Error | undefined, object]>([
    ['none has', [], units({}), {}],
    ['both have in the original too', both, units({ 'a.service': 'failed', 'b.service': 'failed' }), {}],
    ['one has', both, units({ 'a.service': 'failed', 'b.service': 'active' }), { onlyInCopy: ['b.service'], why: 'Service FAILED in the copy: b.service\nFailed in the original too: a.service' }],
    ['neither has', both, units({}), { onlyInCopy: both, why: 'Service FAILED in the copy: a.service, b.service' }],
    ['a share is not mounted', ['mnt-nas.mount'], units({ 'mnt-nas.mount': 'active' }), { mounts: ['mnt-nas.mount'] }],
    ['a mount of the kernel is not', ['dev-mqueue.mount'], units({}), { onlyInCopy: ['dev-mqueue.mount'], why: 'Service FAILED in the copy: dev-mqueue.mount' }],
    ['their names cannot be looked up', ['a b'], undefined, { uncompared: ['a b'] }],
    ['the node does not answer', both, failed('silent'), uncompared],
    ['it says nothing of units', both, {}, uncompared],
    ['it cannot read them', both, { ctunits: { state: 'failed', why: 'busy' } }, uncompared],
    ['it lists no container', both, { ctunits: { state: 'ok', facts: { containers: [] } } }, uncompared],
    ['it says nothing of the container', both, original({}), uncompared],
    ['a unit has no state', both, original({ facts: [{ name: 'a.service' }] }), uncompared],
    ['the original is off', both, original({ why: 'stopped' }), uncompared],
    ['the answer has another shape', both, original({ facts: 1 }), uncompared],
  ])('%s', async (_, failedUnits, facts, outcome) => {
    const nodes = { systemFacts: inTurn(facts ? [facts] : []) };
    const found = await compareUnitsWithOriginal({ result: { failedUnits } }, CT, nodes as never, CT).then(
      ({ result }) => result,
      ({ failure, result }) => ({ ...result, why: plainFailure(failure).why }),
    );
    expect(found).toEqual({ failedUnits, ...outcome });
  });

  test('the node of the original is asked for as many as it takes, and a bug in that is no answer', async () => {
    const names = Array.from({ length: MAX_UNITS_PER_CONTAINER + 1 }, (_, n) => `u${n}.service`);
    const systemFacts = vi.fn().mockRejectedValue(new TypeError('bug'));
    const answer = { result: { failedUnits: ['a b', ...names] } };
    await expect(compareUnitsWithOriginal(answer, CT, { systemFacts } as never, CT)).rejects.toThrow('bug');
    const containers = [{ vmid: 103, units: names.slice(0, -1) }];
    expect(systemFacts.mock.calls).toEqual([['ovh1', { ctunits: { containers } }]]);
  });
});
