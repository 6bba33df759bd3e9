import { expect, test } from 'vitest';
import { readConfig } from '../../../../../src/config/read.ts';
import { openInstallation, UNUSED_CLUSTER } from './installation.ts';

const OLD_HOOK = 'the-old-webhook-secret';
test.each([
  ['the config', OLD_HOOK, {}],
  ['a file', '${file:hook}', {}],
  ['a variable that the environment sets', '${env:HOOK}', { HOOK: OLD_HOOK }],
])('the bot reads the new secret where the old one was in %s', async (_, hookSecret, env) => {
  const { at, read, put, setUp, replace } = openInstallation();
  put('hook', OLD_HOOK);
  setUp({ clusters: { off: { ...UNUSED_CLUSTER, watch: { hookSecret } } } });
  expect(await replace('webhook', 'short', { env: { ...env } })).toContain('16');
  await replace('webhook', '"the-new-webhook-secret"', { env: { ...env } });
  expect(readConfig(at('bascule.yaml'), env).clusters['off']!.watch.hookSecret).toBe('the-new-webhook-secret');
  expect(read('bascule.yaml')).not.toContain('webhook-secret');
});
