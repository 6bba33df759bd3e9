import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { whySecretFileIsUnsafe } from '../../../src/config/file-permissions.ts';
import { readConfig } from '../../../src/config/read.ts';
import type { Failed } from '../../../src/core/failure.ts';
import { openTempFolder } from '../../support/temp-folder.ts';
import { cluster, env, text } from './sample-configs.ts';

describe.skipIf(process.getuid === undefined)('what every account of the machine could change is not used', () => {
  const house = ['    house: { scripts: { base: scripts/base.sh } }', '    ca: ca.pem', 'policy: { directory: rules }'];
  /** What is said of a config whose folder others may enter, after one `chmod`. */
  function refusedWith(path: string, mode: number, more = {}): string | undefined {
    const { folder, at, put } = openTempFolder();
    for (const made of ['scripts/base.sh', 'rules/site.cedar', 'rules/site.test.yaml', 'ca.pem'])
      put(`home/${made}`, '#', 0o644);
    const file = put('home/bascule.yaml', text(...cluster, ...house), 0o644);
    chmodSync(folder, 0o755);
    chmodSync(at(`home/${path}`), mode);
    try {
      readConfig(file, { ...env, ...more });
    } catch (error) {
      return (error as Failed).why.replaceAll(folder, '');
    }
    return undefined;
  }

  test.each([
    ['a script, which runs as root', 'scripts/base.sh'],
    ['a folder it could be exchanged in', 'scripts'],
    ['the policies', 'rules/site.cedar'],
    ['the folder of the policies', 'rules'],
    ['a certificate authority', 'ca.pem'],
  ])('the config is refused if other users can change %s', (_, path) => {
    expect(refusedWith(path, 0o755)).toBeUndefined();
    expect(refusedWith(path, 0o777)).toContain(`every account of this machine can write ${join('/home', path)}`);
  });

  test('a folder where all may add files, but only change their own, is no place for policies', () => {
    expect(refusedWith('scripts', 0o1777)).toBeUndefined();
    expect(refusedWith('rules', 0o1777)).toContain(join('/home', 'rules'));
  });

  test.each(['.', 'rules', 'scripts'])(
    'in a container nobody else is there, and volumes are open to all: %s',
    (path) => {
      expect(refusedWith(path, 0o777)).toContain(join('/home', path));
      expect(refusedWith(path, 0o777, { container: 'docker' })).toBeUndefined();
    },
  );

  test('a file from outside stays one that others of that machine could change', () => {
    for (const path of ['bascule.yaml', 'rules/site.cedar'])
      expect(refusedWith(path, 0o666, { container: 'docker' })).toContain(join('/home', path));
  });
});

test('a file with secrets is unsafe if every account can read it', () => {
  const { folder, put } = openTempFolder();
  chmodSync(folder, 0o755);
  expect(whySecretFileIsUnsafe(put('open.env', '', 0o644))).toContain('can read');
  expect(whySecretFileIsUnsafe(put('closed.env', '', 0o600))).toBeUndefined();
});
