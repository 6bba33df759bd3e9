import { generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { nodeSetup } from '../../../adapters/ssh/setup.ts';
import { describeNodeSetup, publicKeyOf } from '../../../adapters/ssh/setup-text.ts';
import { Failed } from '../../../src/core/failure.ts';

test('the public half of the configured key is found by itself, and a key that is none is said', () => {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = privateKey.export({ type: 'pkcs1', format: 'pem' }).toString();
  expect(publicKeyOf(pem)).toMatch(/^ssh-rsa AAAA\S+ bascule$/);
  expect(() => publicKeyOf('nonsense')).toThrow(Failed);
});

test('the set-up is told whole before anybody runs it', () => {
  const setup = nodeSetup({
    publicKey: `ssh-ed25519 ${'A'.repeat(68)} bascule`,
    jump: 'bascule-jump',
    vmids: ['100-199'],
    verbs: nodeVerbs(),
  });
  const text = describeNodeSetup(setup);
  for (const part of [setup.helperSha256, setup.sudoers.trim(), 'PermitRootLogin', '"vmids"', 'bascule doctor'])
    expect(text).toContain(part);
});
