import { expect, test } from 'vitest';
import { IGNORED_KEY_CHANGE_RECORDS } from '../../../src/core/store/kept-records.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { normal } from '../../support/commands/normal-cases.ts';

const [options, , drifted] = normal['ssh keep']!;

test('old keys are not kept for a container that the asker may not see', async () => {
  const failure = await refusalOf('ssh keep', options, fourNodes(), { ...drifted, sees: (vmid) => vmid !== 110 });
  expect(failure.why).toBe('The old keys of Alice also open what you may not see');
});

test('keeping old keys only records the decision', async () => {
  const { steps } = await planOf('ssh keep', options, fourNodes(), drifted);
  expect(steps).toMatchObject([{ call: { shelf: IGNORED_KEY_CHANGE_RECORDS, key: 'alice' } }]);
});
