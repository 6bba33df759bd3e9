import { expect, test } from 'vitest';
import { refusalOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { normal } from '../../support/commands/normal-cases.ts';

test('old keys are not kept for a container that the asker may not see', async () => {
  const [options, , drifted] = normal['ssh keep']!;
  const failure = await refusalOf('ssh keep', options, fourNodes(), { ...drifted, sees: (vmid) => vmid !== 110 });
  expect(failure.why).toBe('The old keys of Alice also open what you may not see');
});
