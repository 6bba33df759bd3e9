import { expect, test } from 'vitest';
import { planBackupRun } from '../../../../handlers/backup/run/plan.ts';
import type { Twin } from '../../../../src/core/twins/twin.ts';
import { answering, contextOf, type Given, guest, jointly, scenarioWith } from '../../../support/commands/scenario.ts';

function planned(parts: Partial<Twin>, ...given: Given[]) {
  const twin: Twin = {
    ...{ cluster: 'spare', node: 'virt2', state: 'runs', stale: undefined, isConnected: true, isAccepted: false },
    ...parts,
  };
  const context = contextOf(scenarioWith(answering({ twinsOf: async () => [twin] }), ...given));
  return planBackupRun({ vmid: '103' }, context as never);
}

test.each<[string, Partial<Twin>]>([
  ['the newer twin', { stale: 'there' }],
  ['a twin that may be the newer one', {}],
  ['the only one that runs', { stale: 'here', state: 'stopped' }],
  ['one whose twin does not answer', { stale: 'here', state: 'ran-when-last-seen' }],
])('%s is backed up', async (_, twin) => {
  expect((await planned(twin)).steps).toHaveLength(1);
});

test.each([
  ['running', 'runs'],
  ['stopped', 'runs'],
  ['stopped', 'stopped'],
] as const)('a stale twin that is %s is refused when the other one is “%s”', async (status, state) => {
  const refusal = await planned({ stale: 'here', state }, guest(103, { status })).catch((error) => error.failure);
  expect(refusal.why).toContain('would pass for the newest');
  expect(JSON.stringify(refusal)).not.toContain('spare');
  expect(refusal.sparesOthers).toBeUndefined();
});

test('a stale twin keeps no other guest of a list from its backup', async () => {
  await expect(planned({ stale: 'here' }, jointly())).rejects.toMatchObject({ failure: { sparesOthers: true } });
});
