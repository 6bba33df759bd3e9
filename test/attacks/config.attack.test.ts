import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { readConfig } from '../../src/config/read.ts';
import { Failed } from '../../src/core/failure.ts';

/** A careless admin, and somebody with an account on the machine of the bot. A config that is refused starts no bot. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-config-'));
afterAll(() => rmSync(folder, { recursive: true }));
const SECRET = 'bascule@pve!operate=5ecf7e1d-0000-4000-8000-000000000000';
const env = { PVE: SECRET, SHORT: 'x', MARKUP: 'a\nreadonly: false' };
const good = `clusters:
  off: { urls: ['https://ovh1.example:8006'], token: '\${env:PVE}' }
`;

/** Why it was refused; no message holds the secret. */
function refusal(text: string, name = 'bascule.yaml', mode = 0o600): string {
  const file = join(folder, name);
  writeFileSync(file, text, { mode });
  chmodSync(file, mode);
  try {
    readConfig(file, env);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    expect(error.failure.what).toBe('The config was refused');
    expect(JSON.stringify([error.failure, error.message, error.stack])).not.toContain('5ecf7e1d');
    return error.why;
  }
  throw new Error('the config was taken');
}

const tricks: Readonly<Record<string, readonly [yaml: string, why: string]>> = {
  'the same key twice is not decided by its order': [`${good}readonly: true\nreadonly: false\n`, 'unique'],
  'a merge key does not bring in settings unseen': [`x: &x { readonly: false }\n${good}<<: *x\n`, 'unknown key'],
  'an alias of aliases does not fill the memory': [
    `a: &a [x,x,x,x,x,x,x,x,x]\n${'bcdefghi'
      .split('')
      .map((name, n) => `${name}: &${name} [${Array(9).fill(`*${'abcdefgh'[n]}`).join()}]`)
      .join('\n')}\n${good}`,
    'too many aliases',
  ],
  'a second document does not replace the first': [`${good}---\n${good}`, 'a second document'],
  'a tag makes no object of ours': [`${good}people: !!js/function 'function(){}'\n`, 'people'],
  'a misspelt safeguard is not ignored': [`${good}readOnly: true\n`, 'did you mean readonly?'],
  'a word that looks like yes is not true': [`${good}readonly: 'yes'\n`, 'readonly'],
  'verification of certificates cannot be switched off': [
    good.replace('token:', 'insecure: true, token:'),
    'unknown key insecure',
  ],
  'a cluster without encryption is refused': [good.replace('https', 'http'), 'urls'],
  'a fingerprint that matches anything is none': [good.replace('token:', "fingerprints: ['*'], token:"), 'SHA-256'],
  'a role that nobody defined is given to nobody': [
    `${good}people: { eve: { roles: [root] } }\n`,
    'there is no role root',
  ],
  'one chat account does not belong to two people': [
    `${good}people: { alice: { slack: U1, roles: [admin] }, eve: { slack: U1 } }\n`,
    'already belongs to alice',
  ],
  'a webhook secret that can be guessed is refused': [
    good.replace('token:', "watch: { hookSecret: '${env:SHORT}' }, token:"),
    'at least 16',
  ],
  'an empty secret is not a secret': [good.replace('${env:PVE}', ''), 'token'],
  'a secret that the environment lacks does not become an empty one': [good.replace('PVE', 'NOPE'), 'has no NOPE'],
  'a value from the environment adds no line to the config': [`${good}log: '\${env:MARKUP}'\n`, 'log'],
  'a secret in the wrong place is not repeated in the complaint': [`${good}log: '\${env:PVE}'\n`, 'log'],
};
describe('a config', () => {
  for (const [sentence, [yaml, why]] of Object.entries(tricks))
    test(sentence, () => {
      expect(refusal(yaml)).toContain(why);
    });
});

test('a person called like the prototype of every object makes nobody an admin', () => {
  const file = join(folder, 'proto.yaml');
  writeFileSync(file, `${good}people: { __proto__: { roles: [admin] } }\n`, { mode: 0o600 });
  const { people } = readConfig(file, env);
  expect([Object.keys(people), people['eve'], ({} as { roles?: unknown }).roles]).toEqual([[], undefined, undefined]);
});

describe('a file that others on the machine can reach', () => {
  const open = mkdtempSync(join(tmpdir(), 'bascule-open-'));
  chmodSync(open, 0o755);
  afterAll(() => rmSync(open, { recursive: true }));
  const at = (name: string) => join('..', open.split('/').at(-1)!, name);
  const written = good.replace('${env:PVE}', SECRET);

  test('with a secret written in it stops the start', () => {
    expect(refusal(written, at('a.yaml'), 0o644)).toMatch(/can read .*, and clusters\.off\.token is written in it/);
  });

  test('that others can write stops the start, with or without a secret: they could make themselves admins', () => {
    expect(refusal(good, at('b.yaml'), 0o666)).toContain('and so become admin');
  });

  test('is not taken for a secret', () => {
    const key = join(open, 'token');
    writeFileSync(key, SECRET);
    chmodSync(key, 0o644);
    expect(refusal(good.replace('env:PVE', `file:${key}`))).toContain(`can read ${key}: chmod 600`);
  });

  test('but in a folder that is closed to them is as good as closed, and so is one without secrets', () => {
    expect(() => refusal(written, 'c.yaml', 0o644)).toThrow('the config was taken');
    expect(() => refusal(good, at('d.yaml'), 0o644)).toThrow('the config was taken');
  });
});
