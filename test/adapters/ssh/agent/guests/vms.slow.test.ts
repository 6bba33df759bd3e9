import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { nodeVerbs } from '../../../../../adapters/ssh/agent/program.ts';
import { ADD_VERBS_SCRIPT, ADD_VMS_SCRIPT } from '../../../../../adapters/ssh/setup-vms.ts';
import { type NodeWorld, OPEN_CONFIG, openNode, run } from '../world.ts';

/** The real program's way into VM 102. test/system/emulated-node has a real guest agent. */

let node: NodeWorld;
const vmid = 102;
const ensure = { vmid, user: 'alice', marker: 'bascule:run-1', sudo: false };
const path = (name: string) => join(node.folder, name);
const allow = (more: object) => node.allow({ ...OPEN_CONFIG, verbs: nodeVerbs(), ...more });
const refusal = async (verb: string, args: object, mode = 'run') => (await node.ask(verb, args, mode)).answer.error;

beforeEach(() => {
  node = openNode({ node: 'ovh1' });
  for (const folder of ['tools', 'nodes/ovh1/qemu-server']) mkdirSync(path(folder), { recursive: true });
  copyFileSync(join(import.meta.dirname, '../qm-agent'), path('tools/qm'));
  node.write('nodes/ovh1/qemu-server/102.conf', 'agent: 1\nnet0: virtio=BC:24:11:00:01:02,bridge=vmbr0\n');
  // The make-believe VM is this machine. With a forged answer it runs nothing.
  node.write('tools/agent-forged', 'nonsense');
  allow({ vms: [vmid] });
});
afterEach(() => node.remove());

test('no VM is entered unless root lists it in vms and in vmids', async () => {
  for (const config of [{}, { vms: ['103-199'] }]) {
    allow(config);
    const next = 'an admin runs: bascule setup node --vms 102 --node ovh1';
    expect(await refusal('ct.users', { vmid })).toMatchObject({ kind: 'forbidden', next });
  }
  expect((await refusal('ct.user.ensure', ensure, 'probe')).kind).toBe('forbidden');
  allow({ vms: [vmid], vmids: [103] });
  expect((await refusal('ct.users', { vmid })).why).toBe('this node does not allow guest 102');
});

test('a VM that root lists stays closed to the scripts, ports and web sites of containers', async () => {
  expect((await refusal('ct.script', { vmid, run: 'r', script: '#!/bin/sh\ntrue\n' })).kind).toBe('not-found');
  for (const verb of ['ct.ports', 'proxy.sites']) expect((await refusal(verb, { vmid })).kind).toBe('not-found');
});

test('another VM, a confined agent and Windows are refused in the rehearsal', async () => {
  const rehearse = (more = {}) => refusal('ct.user.ensure', { ...ensure, ...more }, 'dry-run');
  expect((await rehearse({ mac: 'BC:24:11:00:09:99' })).kind).toBe('changed');
  node.write('tools/agent-forged', 'bascule unfit selinux\n');
  expect((await rehearse()).why).toContain('SELinux confines');
  node.write('tools/agent-says-exec', "Agent error: Guest agent command failed, error was 'Failed to execute'\n");
  node.write('tools/agent-system', 'mswindows');
  expect((await rehearse()).why).toContain('it runs Windows');
});

test('an agent counts as confined in SELinux’s domain for it, unless SELinux is seen not to enforce', async () => {
  const script = readFileSync(new URL('../../../../../adapters/ssh/agent/scripts/invm.sh', import.meta.url), 'utf8')
    .replace('/proc/self/attr/current', path('context'))
    .replace('/sys/fs/selinux/enforce', path('enforce'));
  const isConfined = async (domain: string, enforce?: string) => {
    node.write('context', `system_u:system_r:${domain}:s0\0`);
    if (enforce) node.write('enforce', enforce);
    const { stdout } = await run(['-s', '10', '10', 'true'], script, '/bin/sh');
    return stdout.includes('unfit selinux');
  };
  expect(await isConfined('virt_qemu_ga_t')).toBe(true);
  expect(await isConfined('virt_qemu_ga_t', '1')).toBe(true);
  expect(await isConfined('virt_qemu_ga_t', '0')).toBe(false);
  expect(await isConfined('unconfined_service_t', '1')).toBe(false);
});

test('a lost or garbled answer of an agent is never taken for a result', async () => {
  expect((await refusal('ct.users', { vmid })).kind).toBe('unavailable');
  expect((await refusal('ct.user.ensure', ensure, 'probe')).kind).toBe('unavailable');
  node.write('tools/agent-says-exec-status', "Agent error: Invalid parameter 'pid'\n");
  expect((await refusal('ct.user.ensure', ensure)).kind).toBe('in-doubt');
});

// An agent that is not root is refused.
test.runIf(process.getuid?.() === 0)('words, input and output pass byte for byte, and limits hold', async () => {
  const script = String.raw`
    require "$ARGV[0]/bascule-node";
    unlink "$ARGV[0]/tools/agent-forged";
    ($KIND, $PROGRAM{qm}) = ('VM', "$ARGV[0]/tools/qm");
    my $bytes = join('', map { chr } 1 .. 255) . "\\c\\0101\n";
    my $said = inside(102, ['sh', '-c', 'printf "%s|" "$@"; cat; echo no >&2; exit 3', 'sh', $bytes, '', '-n'], { stdin => "\0$bytes" });
    print encode({
      %{$said}{qw(code err)}, isWhole => flag($said->{out} eq "$bytes||-n|\0$bytes"),
      missing => inside(102, ['no-such-program'])->{code},
      cut => flag(inside(102, ['yes'], { limit => 1000 })->{cut}),
      late => flag(inside(102, ['sleep', '60'], { wait => 1 })->{late}),
    });`;
  const { stdout } = await run(['perl', '-', node.folder], script, '/usr/bin/env');
  expect(JSON.parse(stdout)).toEqual({ code: 3, err: 'no\n', isWhole: true, missing: 127, cut: true, late: true });
});

test('the script of setup node --verbs adds only verbs that the installed program has', async () => {
  const add = (...verbs: string[]) =>
    run(['perl', '-', path('bascule-node'), path('bascule-node.json'), ...verbs], ADD_VERBS_SCRIPT, '/usr/bin/env');
  allow({ verbs: ['hello'] });
  expect(await add('ct.ssh.prepare', 'hello')).toMatchObject({ code: 0, stderr: '' });
  expect((await add('ct.users', 'ct.newer')).stderr).toContain('has no ct.newer. First run: bascule node update');
  expect((await node.ask('hello', {})).answer.result.verbs).toEqual(['ct.ssh.prepare', 'hello']);
});

test('the script of setup node --vms only adds, and leaves the config of an older program alone', async () => {
  const add = (...vms: string[]) =>
    run(['perl', '-', path('bascule-node'), path('bascule-node.json'), ...vms], ADD_VMS_SCRIPT, '/usr/bin/env');
  allow({ verbs: ['hello'], vms: [vmid] });
  expect(await add('102', '150-160')).toMatchObject({ code: 0, stderr: '' });
  expect(await add('150-160')).toEqual({ code: 0, stdout: '', stderr: '' });
  expect((await add('110', '300')).stderr).toContain('300 is not in its vmids');
  expect((await node.ask('hello', {})).answer.result).toMatchObject({
    vms: ['102', '150-160'],
    verbs: ['hello'],
    jump: OPEN_CONFIG.jump,
  });
  node.write(
    'bascule-node',
    "our $VERSION = '1.8.0'; sub node_config { {} } sub trusted_text { '{}' } use JSON::PP; 1;\n",
  );
  expect((await add('110')).stderr).toContain('the program is 1.8.0, and VMs need 1.9.0');
  expect(node.read('bascule-node.json')).not.toContain('110');
});
