import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { openOfflineSite } from './offline-site.ts';

test('setup pve prints the rights, the target with a body that always parses, the matcher and the legacy jobs', async () => {
  const { bascule, written } = await openOfflineSite();
  const secret = 'never-printed-0123456789';
  written(`    watch: { hookSecret: ${secret} }\nhooks: { host: 10.0.0.9, port: 8765 }`);
  const { stdout, stderr, status } = bascule('setup', 'pve');
  expect(stderr).toBe('');
  expect(status).toBe(0);
  expect(stdout).toContain('http://10.0.0.9:8765/hooks/pve/off');
  expect(stdout).not.toContain(secret);
  expect(stdout).not.toContain('# !');
  expect(stdout).toContain('pveum user token add bascule@pve watch ');
  expect(stdout).toContain("--privs 'Datastore.Audit,Pool.Audit,SDN.Audit,Sys.Audit,VM.Audit'");
  expect(stdout).toContain('--notification-mode notification-system');
  expect(stdout).toContain('pvesh create /cluster/notifications/targets/bascule/test');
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

test('setup pve --for prints the rights of those commands and no more', async () => {
  const { bascule, written } = await openOfflineSite();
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

test('setup pve says what is missing in the config, and which cluster it cannot choose', async () => {
  const { bascule, written } = await openOfflineSite();
  written();
  const { stdout } = bascule('setup', 'pve');
  expect(stdout).toContain('clusters.off.watch.hookSecret is not set');
  expect(stdout).toContain('cannot be reached from the nodes');
  expect(bascule('setup', 'pve', '--cluster', 'nowhere').stderr).toContain('the config has no cluster nowhere');
});
