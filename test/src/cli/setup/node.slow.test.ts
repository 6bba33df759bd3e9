import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { nodeProgram, nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { checkLimits } from '../../../../adapters/ssh/doctor-limits.ts';
import { NODE_CONFIG_PATH, NODE_PROGRAM_PATH } from '../../../../adapters/ssh/node-paths.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { wantedScripts } from '../../../../src/config/wanted-allowances.ts';
import { BACKUP_CHECK_SCRIPT } from '../../../../src/core/backups/backup-test-script.ts';
import type { CardText } from '../../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { eachTestHasContainer, key, node, result } from '../../../adapters/ssh/agent/container.ts';
import { OPEN_CONFIG } from '../../../adapters/ssh/agent/world.ts';
import { BUNDLED_MAIN } from '../../../support/bundled-main.ts';
import { openOfflineSite } from './offline-site.ts';

test('setup node prints what it makes, with the checksum and the key of the config', async () => {
  const { bascule, written } = await openOfflineSite();
  written();
  const { stdout, status } = bascule('setup', 'node');
  expect(status).toBe(0);
  expect(stdout).toContain(`sha256 ${nodeProgramSha256()}`);
  expect(stdout).toMatch(/restrict,command="[^"]+"\$kept ssh-ed25519 AAAA\S+ bascule/);
  expect(stdout).toContain('useradd --system --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin');
  expect(stdout).not.toContain('PRIVATE KEY');
});

test('setup node --script is a script, and --ansible a role with the same helper', async () => {
  const { folder, bascule, written } = await openOfflineSite();
  written();
  const { stdout } = bascule('setup', 'node', '--script', '--vmids', '100-199,205', '--from', '10.0.0.5');
  writeFileSync(join(folder, 'setup.sh'), stdout);
  execFileSync('sh', ['-n', join(folder, 'setup.sh')]);
  expect(stdout).toContain('from="10.0.0.5"');
  expect(stdout).toContain('"100-199",\n    "205"');
  expect(bascule('setup', 'node', '--ansible', join(folder, 'role')).stdout).toContain('wrote ');
  expect(stdout).toContain(readFileSync(join(folder, 'role/files/bascule-node'), 'utf8'));
});

test('setup node says what is missing', async () => {
  const { config, closed, bascule } = await openOfflineSite();
  writeFileSync(config, `clusters:\n  off: { urls: ['https://127.0.0.1:${closed.port}'], token: a@pve!b=c }\n`);
  const { stderr, status } = bascule('setup', 'node');
  expect(status).toBe(1);
  expect(stderr).toContain('clusters.off.shell.key is not set in the config');
  expect(bascule('setup', 'node', '--cluster', 'nope').stderr).toContain('the config has no cluster nope');
  expect(bascule('setup', 'kettle').stderr).toContain('there is no command "bascule setup kettle"');
});

test('setup node lists the scripts of the config only with --allow, which alone installs nothing', async () => {
  const { folder, bascule, written } = await openOfflineSite();
  writeFileSync(join(folder, 'trim.sh'), '#!/bin/sh\nfstrim -a\n');
  written(`scripts:
  trim: { summary: Trims the disks, file: trim.sh, nodes: all, options: { days: { max: 9 } } }
`);
  const { stdout } = bascule('setup', 'node', '--allow');
  execFileSync('sh', ['-n'], { input: stdout });
  const [, lists = ''] = /<<'END_OF_LISTS'\);\n(.*)\nEND_OF_LISTS/s.exec(stdout) ?? [];
  expect(JSON.parse(lists).siteScripts).toMatchObject([
    { name: 'trim', guests: [], nodes: ['ovh1'], seconds: 300, args: [{ name: 'days', min: 0, max: 9 }] },
  ]);
  expect(stdout).not.toContain('sudoers');
  expect(bascule('setup', 'node', '--script').stdout).not.toContain('"trim"');
  expect(bascule('setup', 'node', '--script', '--allow').stdout).toContain('"trim"');
});

test('setup node allows VMs only with --vms, which alone installs nothing and takes only numbers', async () => {
  const { bascule, written } = await openOfflineSite();
  written('');
  const { stdout } = bascule('setup', 'node', '--vms', '200-299,305');
  execFileSync('sh', ['-n'], { input: stdout });
  expect(stdout).toContain('/etc/bascule-node.json 200-299 305');
  expect(stdout).not.toContain('sudoers');
  expect(bascule('setup', 'node', '--vms', '200;id')).toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('no range of guests'),
  });
});

test('setup node --binds allows each dataset that is named', async () => {
  const { bascule, written } = await openOfflineSite();
  written('');
  expect(bascule('setup', 'node', '--binds', 'tank/photos,tank/mail').stdout).toMatch(
    /"binds": \[\s*"tank\/photos",\s*"tank\/mail"/,
  );
});

describe('the limits of a node', () => {
  const SCRIPT = '#!/bin/sh\necho é\n';
  const TEMPLATE = readFileSync(new URL('../../../../adapters/simulator/demo-site.conf', import.meta.url), 'utf8');
  const HASHES = [BACKUP_CHECK_SCRIPT, SCRIPT, TEMPLATE].map((text) => hash('sha256', text));
  const LIMITS = { scripts: HASHES, privileged: [], jumpToNodes: false };

  const at = (name: string) => join(node.folder, name);
  const writeConfig = (house: string) =>
    node.write(
      'bascule.yaml',
      `clusters: { off: { urls: ['https://127.0.0.1:1'], token: '\${env:T}', house: ${house} } }`,
    );
  const bascule = (...words: string[]) =>
    execFileSync(process.execPath, [BUNDLED_MAIN, ...words, '--config', at('bascule.yaml')], { encoding: 'utf8' });

  eachTestHasContainer();
  beforeEach(() => {
    node.write('bot.pub', key());
    node.write('base.sh', SCRIPT.replaceAll('\n', '\r\n'));
    node.write('site.conf', TEMPLATE);
    writeConfig('{ scripts: { base: base.sh }, proxy: { vmid: 101, template: site.conf } }');
  });

  /** Runs a line such as `bascule … --node ovh1`, with the test's folder as the node. */
  function runLine(line: CardText = ''): void {
    const [, words = ''] = /bascule (.*) --node ovh1$/.exec(cardTextAsString(line)) ?? [];
    const input = bascule(...words.split(' '))
      .split(nodeProgram())
      .map((part) =>
        part.replaceAll(NODE_CONFIG_PATH, at('bascule-node.json')).replaceAll(NODE_PROGRAM_PATH, at('bascule-node')),
      )
      .join(nodeProgram());
    execFileSync('sh', { input });
  }

  async function doctor() {
    const scripts = wantedScripts(readConfig(at('bascule.yaml'), {}, 'none'), 'off');
    return checkLimits('ovh1', await result('hello', {}), { scripts });
  }

  test('a new set-up lists the scripts and templates of the config and of the bot, and no others', () => {
    bascule('setup', 'node', '--ansible', at('role'), '--public-key', at('bot.pub'));
    expect(JSON.parse(node.read('role/files/bascule-node.json'))).toMatchObject(LIMITS);
    writeConfig('{}');
    const script = bascule('setup', 'node', '--script', '--public-key', at('bot.pub'));
    const [config = ''] = /^\{\n {2}"v": .*?^\}/ms.exec(script) ?? [];
    expect(JSON.parse(config)).toMatchObject({ ...LIMITS, scripts: HASHES.slice(0, 1) });
  });

  // The scripts refuse to run as anybody else.
  test.skipIf(process.getuid?.() !== 0)(
    'the one command that doctor names closes an installed node, and keeps what root chose',
    async () => {
      const units = [{ guests: ['103'], restart: ['nginx'], log: [] }];
      const chosen = {
        ...OPEN_CONFIG,
        verbs: ['hello', 'ct.script', 'jump.keys.set'],
        sudo: false,
        binds: ['tank/a'],
        units,
      };
      const nodeConfig = () => JSON.parse(node.read('bascule-node.json'));
      node.allow(chosen);
      node.write('bascule-node', nodeProgram().replace("'1.22.0'", "'1.8.0'"));
      const [open] = await doctor();
      expect(open?.says).toMatch(/any script.*privileged containers.*nodes and loopback/);
      runLine(open?.remedy);
      expect(nodeConfig()).toEqual({ ...chosen, ...LIMITS });
      expect(node.read('bascule-node') === nodeProgram()).toBe(true);
      expect(await doctor()).toMatchObject([{ state: 'ok' }]);

      node.guest(103, 'hostname: web\n');
      const runScript = (script: string) => node.ask('ct.script', { vmid: 103, run: 'r', script }, 'dry-run');
      runLine((await runScript(SCRIPT)).answer.error.next);
      expect((await runScript(SCRIPT)).code).toBe(0);

      node.write('base.sh', `${SCRIPT}true\n`);
      runLine(open?.remedy);
      expect(nodeConfig()).toEqual({ ...chosen, ...LIMITS, privileged: ['103'] });
      const [stale] = await doctor();
      expect(stale?.says).toBe('not listed, and so refused: setup script base');
      runLine(stale?.remedy);
      expect((await runScript(`${SCRIPT}true\n`)).code).toBe(0);
    },
  );
});
