import { existsSync, rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { BOT_KEYS_FOLDER } from '../../../../../adapters/ssh/node-paths.ts';
import { generateBotKey } from '../../../../../adapters/ssh/replace-key.ts';
import { publicKeyOf } from '../../../../../adapters/ssh/setup-text.ts';
import type { RootScriptOffer } from '../../../../../src/cli/init/types.ts';
import { listSecretFilesOfInit } from '../../../../../src/cli/uninstall/this-machine.ts';
import { startSshServer } from '../../../../support/fakes/ssh-server.ts';
import { runWithProgram } from '../token-programs.ts';
import { openInstallation, UNUSED_CLUSTER } from './installation.ts';

const old = generateBotKey();
const colleague = publicKeyOf(generateBotKey());
const OPTIONS = 'restrict,command="sudo -n x",from="10.0.0.5"';
const GATE_FILE = '.ssh/authorized_keys';

/** Two clusters share the key, and one is reached through a jump host. */
async function openHosts() {
  const installation = openInstallation();
  const { folder, at, read, put, setUp } = installation;
  const startHost = async (file: string, port?: number, hostKey = old) => {
    const authorized = () => read(file).match(/ssh-ed25519 \S+/g) ?? [];
    const server = await startSshServer({ authorized, forwards: true, port, hostKey });
    onTestFinished(() => server.close());
    return { server, entry: { host: '127.0.0.1', port: server.port, hostKeys: [server.hostKey] } };
  };
  for (const file of ['one/bascule', 'two/bascule']) put(file, `${OPTIONS} ${publicKeyOf(old)}\n`);
  put(GATE_FILE, `${colleague}\nrestrict,port-forwarding ${publicKeyOf(old)}\n`);
  put('bascule_ed25519', old);
  const [one, two, gate] = await Promise.all([
    startHost('one/bascule'),
    startHost('two/bascule'),
    startHost(GATE_FILE),
  ]);
  const cluster = (shell: object) => ({ ...UNUSED_CLUSTER, shell: { key: '${file:bascule_ed25519}', ...shell } });
  const off = cluster({ nodes: { one: one.entry }, jump: { ...gate.entry, user: 'bascule' } });
  setUp({
    clusters: { off, lyon: { ...cluster({ nodes: { two: two.entry } }), urls: ['https://lyon.invalid:8006'] } },
  });
  const runsExceptOn =
    (down?: string) =>
    ({ script, hosts }: RootScriptOffer) => {
      for (const host of hosts.keys())
        if (host !== down) runWithProgram(script.replaceAll(BOT_KEYS_FOLDER, at(host)), folder, 'pkill');
      return '';
    };
  const current = () => publicKeyOf(read('bascule_ed25519'));
  return { ...installation, two: two.server, startHost, runsExceptOn, current };
}

test('the SSH key is replaced everywhere, and on a node that was down once it is back', async () => {
  const { read, doctor, init, two, startHost, runsExceptOn, current } = await openHosts();
  await two.close();
  const said = await init({ replace: 'ssh' }, { asRoot: runsExceptOn('two') });
  expect(said).toMatch(/refused by the jump host, one\nNOT finished: clusters.lyon/);
  expect(read('one/bascule')).toBe(`${OPTIONS} ${current()}\n`);
  expect(read(GATE_FILE)).toBe(`${colleague}\nrestrict,port-forwarding ${current()}\n`);
  expect(await doctor()).toContain('MAY STILL WORK on two');
  await startHost('two/bascule', two.port);
  expect(await doctor()).toContain('it STILL WORKS on two');
  expect(await init({}, { asRoot: runsExceptOn() })).toContain('refused by two');
  expect(read('two/bascule')).toBe(`${OPTIONS} ${current()}\n`);
  expect(read('calls')).toBe('-u bascule ^sshd\n');
  expect(await doctor()).toBe('');
});

test('--replace shell.key keeps the old key until a node takes the new one, and the printed script stays right', async () => {
  const { at, read, init, runsExceptOn } = await openHosts();
  const [printed] = /ssh-ed25519 \S+ bascule/.exec(await init({ replace: 'shell.key' })) ?? [];
  expect(read('bascule_ed25519')).toBe(old);
  await init({ replace: 'shell.key' }, { asRoot: runsExceptOn(), stopsEarly: true });
  expect(read('one/bascule')).toBe(`${OPTIONS} ${publicKeyOf(old)}\n${OPTIONS} ${printed}\n`);
  expect(existsSync(at('bascule_ed25519.new'))).toBe(false);
});

test('the SSH key is neither overwritten nor uninstalled while another config in the folder reads its file', async () => {
  const { at, read, put, init, runsExceptOn } = await openHosts();
  put('lab.yaml', stringify({ clusters: { lab: { shell: { key: '${file:bascule_ed25519}' } } } }));
  expect(await init({ replace: 'shell.key' }, { asRoot: runsExceptOn() })).toContain('refused by two');
  expect(read('bascule_ed25519')).toBe(old);
  expect(read('one/bascule')).toBe(`${OPTIONS} ${publicKeyOf(read('bascule_ed25519-2'))}\n`);
  const deleted = listSecretFilesOfInit(at('bascule.yaml'));
  expect(deleted.filter((path) => path.includes('ed25519'))).toEqual([at('bascule_ed25519-2')]);
});

test('the SSH key is locked out of the nodes although its file is gone', async () => {
  const { at, read, init, runsExceptOn, current } = await openHosts();
  rmSync(at('bascule_ed25519'));
  expect(await init({ replace: 'shell.key' }, { asRoot: runsExceptOn() })).toMatch(
    /jump host was NOT removed[\s\S]*removed from two/,
  );
  expect(read('one/bascule')).toBe(`${OPTIONS} ${current()}\n`);
});
