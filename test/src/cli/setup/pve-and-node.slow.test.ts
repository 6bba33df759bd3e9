import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startSimulator } from '../../../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../../../adapters/ssh/agent/program.ts';
import { BUNDLED_MAIN } from '../../../support/bundled-main.ts';
import { type ClosedPort, closedPort } from '../../../support/fakes/closed-port.ts';
import { newKey } from '../../../support/fakes/ssh-server.ts';

/** `bascule setup node` and `bascule doctor`, as somebody types them. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-line-'));
let closed: ClosedPort;
beforeAll(async () => {
  closed = await closedPort();
});
afterAll(async () => {
  await closed.free();
  rmSync(folder, { recursive: true, force: true });
});
const config = join(folder, 'bascule.yaml');

function bascule(...words: string[]) {
  const { stdout, stderr, status } = spawnSync(process.execPath, [BUNDLED_MAIN, ...words, '--config', config], {
    encoding: 'utf8',
  });
  return { stdout, stderr, status };
}

const { private: privateKey } = newKey();
const hostKey = `SHA256:${'A'.repeat(43)}`;
const written = (more = '') => {
  writeFileSync(join(folder, 'id'), privateKey);
  writeFileSync(
    config,
    `clusters:
  off:
    urls: ['https://127.0.0.1:${closed.port}']
    token: a@pve!b=c
    shell:
      key: \${file:id}
      nodes: { ovh1: { host: 127.0.0.1, port: ${closed.port}, hostKeys: ['${hostKey}'] } }
    house: { ssh: { jump: { node: ovh1, host: jump.example } } }
${more}`,
  );
};

test('setup pve prints the rights, the target with a body that always parses, the matcher and the legacy jobs', () => {
  const secret = 'never-printed-0123456789';
  written(`    watch: { hookSecret: ${secret} }\nhooks: { host: 10.0.0.9, port: 8765 }`);
  const { stdout, stderr, status } = bascule('setup', 'pve');
  expect(stderr).toBe('');
  expect(status).toBe(0);
  expect(stdout).toContain('http://10.0.0.9:8765/hooks/pve/off');
  expect(stdout).not.toContain(secret);
  expect(stdout).not.toContain('# !');
  expect(stdout).toContain("--privs 'Datastore.Audit,Pool.Audit,SDN.Audit,Sys.Audit,VM.Audit'");
  expect(stdout).toContain('--notification-mode notification-system');
  const body = Buffer.from(/--body '([A-Za-z0-9+/=]+)'/.exec(stdout)![1]!, 'base64').toString();
  expect(stdout).toContain(body);
  const sent = body
    .replace('{{ severity }}', 'error')
    .replace('{{ timestamp }}', '1800000000')
    .replace('{{ escape title }}', 'a')
    .replace('{{ escape message }}', 'b')
    .replace('{{ json fields }}', '{"type":"vzdump"}');
  expect(JSON.parse(sent)).toMatchObject({ v: 1, cluster: 'off', fields: { type: 'vzdump' } });
  expect(execFileSync('bash', ['-n'], { input: stdout, encoding: 'utf8' })).toBe('');
});

test('setup pve --for prints the rights of those commands and no more', () => {
  written();
  const { stdout } = bascule('setup', 'pve', '--pve', '8.4', '--for', 'ct start', '--for', 'replication');
  expect(stdout).toContain("pveum role add BasculeOperate --privs 'VM.Audit,VM.PowerMgmt'");
  expect(stdout).toContain("pveum role add BasculeStorage --privs 'Datastore.Allocate,Datastore.Audit'");
  expect(stdout).not.toContain('VM.Allocate');
  const create = bascule('setup', 'pve', '--pve', '8.4', '--for', 'ct create').stdout;
  expect(create).toContain(
    "\npveum role add BasculeStorage --privs 'Datastore.AllocateSpace,Datastore.AllocateTemplate,Datastore.Audit'",
  );
  expect(bascule('setup', 'pve', '--for', 'ct strat').stderr).toContain('there is no chat command ct strat');
});

test('setup pve says what is missing in the config, and which cluster it cannot choose', () => {
  written();
  const { stdout } = bascule('setup', 'pve');
  expect(stdout).toContain('clusters.off.watch.hookSecret is not set');
  expect(stdout).toContain('cannot be reached from the nodes');
  expect(bascule('setup', 'pve', '--cluster', 'nowhere').stderr).toContain('the config has no cluster nowhere');
});

test('setup node prints what it makes, with the checksum and the key of the config', () => {
  written();
  const { stdout, status } = bascule('setup', 'node');
  expect(status).toBe(0);
  expect(stdout).toContain(`sha256 ${nodeProgramSha256()}`);
  expect(stdout).toMatch(/restrict,command="[^"]+"\$kept ssh-ed25519 AAAA\S+ bascule/);
  expect(stdout).toContain('useradd --system --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin');
  expect(stdout).not.toContain('PRIVATE KEY');
});

test('setup node --script is a script, and --ansible a role with the same helper', () => {
  written();
  const { stdout } = bascule('setup', 'node', '--script', '--vmids', '100-199,205', '--from', '10.0.0.5');
  writeFileSync(join(folder, 'setup.sh'), stdout);
  execFileSync('sh', ['-n', join(folder, 'setup.sh')]);
  expect(stdout).toContain('from="10.0.0.5"');
  expect(stdout).toContain('"100-199",\n    "205"');
  expect(bascule('setup', 'node', '--ansible', join(folder, 'role')).stdout).toContain('wrote ');
  expect(stdout).toContain(readFileSync(join(folder, 'role/files/bascule-node'), 'utf8'));
});

test('setup node says what is missing', () => {
  writeFileSync(config, `clusters:\n  off: { urls: ['https://127.0.0.1:${closed.port}'], token: a@pve!b=c }\n`);
  const { stderr, status } = bascule('setup', 'node');
  expect(status).toBe(1);
  expect(stderr).toContain('clusters.off.shell.key is not set in the config');
  expect(bascule('setup', 'node', '--cluster', 'nope').stderr).toContain('the config has no cluster nope');
  expect(bascule('setup', 'kettle').stderr).toContain('there is no command "bascule setup kettle"');
});

test('doctor looks on after a failure, gives a remedy for each, and ends with 1', () => {
  written();
  const { stdout, status } = bascule('doctor');
  expect(status).toBe(1);
  expect(stdout).toMatch(/^(FAIL .*\n)+(WARN .*\n)+(\? .*\n)*(OFF .*\n)*ok +\d+ checks passed: .*--all.*\n$/);
  expect(bascule('doctor', '--all').stdout).toContain('ok    policies: the policies are valid, preset team');
  expect(stdout).toMatch(/^FAIL {2}off: API: .+ → .+$/m);
  expect(stdout).toMatch(/^FAIL {2}node ovh1: login: .+ → .+$/m);
});

test('doctor finds a sound cluster sound, and misses nothing but a chat', async () => {
  const simulator = await startSimulator({ pve: '9.2', taskMs: 20 });
  try {
    const token = simulator.token('bascule@pve!operate');
    writeFileSync(
      config,
      `clusters:\n  off: { urls: ['${simulator.urls[0]}'], token: '${token}', fingerprints: ['${simulator.fingerprint}'] }\n`,
    );
    // The simulator lives in this process, so this one must not stand still meanwhile.
    const { spawn } = await import('node:child_process');
    const child = spawn(process.execPath, [BUNDLED_MAIN, 'doctor', '--all', '--config', config]);
    let said = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      said += text;
    });
    const code = await new Promise((resolve) => child.on('close', resolve));
    expect(said).toContain('ok    off: quorum: 4 of 4 votes, 3 needed');
    expect([code, said.match(/^FAIL.*$/gm)]).toEqual([1, [expect.stringContaining('no chat platform')]]);
    expect(said).toMatch(/^OFF {3}off: .*ssh grant.* → .*bascule init --ssh$/m);
  } finally {
    await simulator.close();
  }
});

test('setup node lists the scripts of the config only with --allow, which alone installs nothing', () => {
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

test('setup node allows VMs only with --vms, which alone installs nothing and takes only numbers', () => {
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
