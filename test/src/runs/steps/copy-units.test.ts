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

  // biome-ignore format: this is a table
  test.each<[string, string[], object | Error | undefined, RegExp]>([
    ['none has', [], units({}), /^checked$/],
    ['both have in the original too', both, units({ 'a.service': 'failed', 'b.service': 'failed' }), /^only units failed/],
    ['one has', both, units({ 'a.service': 'failed', 'b.service': 'active' }), /^refused.*copy: b.service\nFailed in the original too: a.service$/],
    ['neither has', both, units({}), /^refused.*a.service, b.service$/],
    ['their names cannot be looked up', ['a b'], undefined, /^refused.*such names$/s],
    ['the node does not answer', both, failed('silent'), /^refused.*compared: silent$/s],
    ['it says nothing of units', both, {}, /^refused.*no answer$/s],
    ['it cannot read them', both, { ctunits: { state: 'failed', why: 'busy' } }, /^refused.*compared: busy$/s],
    ['it lists no container', both, { ctunits: { state: 'ok', facts: { containers: [] } } }, /^refused.*cannot be read$/s],
    ['it says nothing of the container', both, original({}), /^refused.*cannot be read$/s],
    ['a unit has no state', both, original({ facts: [{ name: 'a.service' }] }), /^refused.*cannot be read$/s],
    ['the original is off', both, original({ why: 'stopped' }), /^refused.*compared: stopped$/s],
    ['the answer has another shape', both, original({ facts: 1 }), /^refused.*cannot be read$/s],
  ])('%s', async (_, failedUnits, facts, outcome) => {
    const nodes = { systemFacts: inTurn(facts ? [facts] : []) };
    const said = await compareUnitsWithOriginal({ says: 'checked', result: { failedUnits } }, CT, nodes as never, CT).then(
      ({ says }) => says,
      ({ failure }) => `${failure.sent}: ${plainFailure(failure).why}`,
    );
    expect(said).toMatch(outcome);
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
