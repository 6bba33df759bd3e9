import { readFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { eachTestHasContainer, node } from '../container.ts';
import { run } from '../world.ts';
import { addVm, allow, ensure, path, refusal, vmid } from './vm-with-agent.ts';

eachTestHasContainer();
beforeEach(addVm);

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
