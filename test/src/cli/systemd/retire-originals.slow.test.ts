import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect } from 'vitest';
import { rotateKeyFile } from '../../../../adapters/key-files/rotated.ts';
import { openEnrolments } from '../../../../adapters/store/enrolments.ts';
import { installService } from '../../../../src/cli/systemd/install.ts';
import { planRetirement } from '../../../../src/cli/systemd/retire-originals.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { openMachine, SSH_KEY, test } from './machine.ts';

const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
    .sort();

test('init --service leaves none of its own secrets behind, and names the file that a person has made', async () => {
  const { home, read, put, setUpAtTerminal, shellWithKey } = await openMachine();
  await (await setUpAtTerminal(shellWithKey('bascule_ed25519'))).close();
  const firstKey = read('root/bot/var/keys/audit.key');
  rotateKeyFile(join(home, 'var/keys'), 'audit');
  for (const name of ['bascule.yaml.old', 'bascule.env.bak', 'bascule.init.json', 'var/keys/factor.key'])
    put(`root/bot/${name}`, 'secret');
  const said: string[] = [];
  await installService(join(home, 'bascule.yaml'), (line) => said.push(line));
  expect(filesIn(home)).toEqual(['bascule.yaml.moved', 'secrets/app']);
  expect(read('root/bot/bascule.yaml.moved')).toMatch(/^#.*\n$/);
  expect(said.join('\n')).toContain(`nothing else needs: ${join(home, 'secrets/app')}\n`);
  expect(read('etc/bascule/bascule_ed25519')).toBe(SSH_KEY);
  expect(read('var/lib/bascule/keys/replaced/audit/1/audit.key')).toBe(firstKey);
});

test('init --service deletes neither the key of a person, nor what another bot in that folder needs', async () => {
  const { home, put, configText, setUpAtTerminal, install, shellWithKey } = await openMachine();
  await (await setUpAtTerminal(shellWithKey('.ssh/id_ecdsa'))).close();
  put('root/bot/trial.yaml', configText({}, { store: { file: 'trial.sqlite' } }));
  await install();
  expect(filesIn(home)).toEqual([
    '.ssh/id_ecdsa',
    'bascule.yaml.moved',
    'secrets/app',
    'trial.yaml',
    'var/keys/audit.key',
  ]);
});

test('init --service keeps the secrets of a config that lay in its folder from the start', async () => {
  const { home, at, setUpAtTerminal, markIn, shellWithKey } = await openMachine();
  await (await setUpAtTerminal(shellWithKey('bascule_ed25519'))).close();
  renameSync(home, at('etc/bascule'));
  await installService(at('etc/bascule/bascule.yaml'), () => undefined);
  expect(filesIn(at('etc/bascule'))).toEqual([
    'bascule.env',
    'bascule.yaml',
    'bascule_ed25519',
    'earlier-folders',
    'secrets/app',
  ]);
  expect(await markIn('var/lib/bascule/bascule.sqlite')).toBe('before the move');
});

test('init --service finishes a move that was cut off while it deleted, and spares a file whose copy is gone', async () => {
  const { home, at, put, setUpAtTerminal, install } = await openMachine();
  await (await setUpAtTerminal()).close();
  const note = planRetirement(join(home, 'bascule.yaml'), readConfig(join(home, 'bascule.yaml')));
  await install();
  put('etc/bascule/moving.json', JSON.stringify(note));
  for (const name of ['bascule.env', 'var/keys/audit.key']) put(`root/bot/${name}`, 'secret');
  rmSync(at('var/lib/bascule/keys/audit.key'));
  await installService(at('etc/bascule/bascule.yaml'), () => undefined);
  expect(filesIn(home)).toEqual(['bascule.yaml.moved', 'secrets/app', 'var/keys/audit.key']);
});

test('the second factors of a bot that never ran move too', async () => {
  const { home, at, put, configText, secretsText, slack, install } = await openMachine();
  put('root/bot/bascule.yaml', configText());
  put('root/bot/bascule.env', secretsText());
  put('root/bot/secrets/app', slack.appToken);
  const enrolments = openEnrolments({ file: join(home, 'var/bascule.sqlite') });
  await enrolments.all();
  await enrolments.close();
  await install();
  expect(filesIn(home)).toEqual(['bascule.yaml.moved', 'secrets/app']);
  expect(filesIn(at('var/lib/bascule'))).toContain('bascule.sqlite.factors');
});
