import { afterAll, beforeAll, expect, test } from 'vitest';
import { nodeAllowancesScript } from '../../../adapters/ssh/setup-upkeep.ts';
import { nodeWriter } from '../../../adapters/ssh/writer.ts';
import { siteScriptStep } from '../../../handlers/operations/script-and-unit-steps.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { fillPlaceholders, type Json, type NodeCall } from '../../../src/core/plans/plan.ts';
import { EVERY_KIND_OF_ARGUMENT, listedScript, ODD_VALUE } from '../../adapters/ssh/agent/listed-scripts.ts';
import { told } from './asking.ts';
import { type Container, container } from './container.ts';
import { machine, NODE, refusal } from './machine.ts';

/** A site's scripts in a real container and on the node, and units of a real systemd. */

const vmid = 712;
const CONFIG = '/etc/bascule-node.json';
const listed = (name: string, body: string, more = {}) =>
  listedScript(name, body, { guests: [`${vmid}`], seconds: 300, ...more });
const greet = listed('greet', 'printf "%s %s %s\\n" "$@"', { args: EVERY_KIND_OF_ARGUMENT });
const hang = listed('hang', `(setsid sleep 7121 &); env -i setsid sleep 7121 & trap '' TERM; echo on; sleep 7121`);
const flood = listed('flood', 'yes');
const gated = listed(
  'gated',
  'echo $PPID >> /root/gated-runs; until [ -e /root/gated-open ]; do sleep 1; done; hostname',
);
const UNITS = ['steady', 'dying', 'missing'];
let guest: Container;
let configBefore: string;

beforeAll(async () => {
  configBefore = await machine.sh(`cat ${CONFIG}`);
  const siteScripts = [greet, hang, flood, gated].map(({ entry: { node: _, ...entry } }) => ({
    ...entry,
    nodes: [NODE],
  }));
  const units = [{ guests: [`${vmid}`], restart: UNITS, log: UNITS }];
  await machine.sh('sh', { input: nodeAllowancesScript({ siteScripts, units }) });
  guest = await container(vmid);
  await guest.start('systemd');
});
afterAll(async () => {
  await machine.put(CONFIG, configBefore);
  await machine.sh('rm -rf /var/lib/bascule-node/runs /root/gated-*');
  await guest.remove();
});

test('values arrive as they were typed, once, and a changed script or a bad value does not run', async () => {
  const args = { ...greet.args, vmid, values: ['all', '7', ODD_VALUE] };
  const ran = await told('site-script/run', 'script.run', args);
  expect(ran).toMatchObject({ exit: 0, output: { text: `all 7 ${ODD_VALUE}\n` } });
  expect(await told('site-script/probe', 'script.run', args, 'probe')).toMatchObject({ state: 'done', answer: ran });
  expect((await told('site-script/again', 'script.run', args)).kind).toBe('conflict');
  for (const wrong of [
    { script: `${args.script}id` },
    { values: ['all', '7', '-rf'] },
    { values: ['all', '7', 'a\nb'] },
  ])
    expect((await refusal(machine.ask('script.run', { ...args, run: 'bad', ...wrong }))).kind).toBe('forbidden');
});

test.each([{ vmid }, {}])('a script that hangs is ended with its children: %j', async (target) => {
  const ran = await machine.ask('script.run', { ...hang.args, ...target, seconds: 5 });
  expect(ran).toMatchObject({ end: 'late', output: { text: expect.stringContaining('on\n') } });
  expect((await machine.tries('pgrep -xf "sleep 7121"')).out).toBe('');
});

test.each([{ vmid }, {}])('a script that somebody stops is ended with its children: %j', async (target) => {
  const run = `stopped-${Object.keys(target).length}`;
  const args = { ...hang.args, ...target, run };
  const running = machine.ask('script.run', args);
  await machine.until('test $(pgrep -cxf "sleep 7121") = 3', 120);
  const stopped = await machine.ssh.ask(NODE, { verb: 'script.run', mode: 'stop', id: run, args: args as Json });
  expect(stopped).toEqual({ running: true });
  expect(await running).toMatchObject({ end: 'stopped', output: { text: expect.stringContaining('on\n') } });
  expect((await machine.tries('pgrep -xf "sleep 7121"')).out).toBe('');
});

test('one that floods is ended, and leaves no file', async () => {
  const ran = await machine.ask('script.run', { ...flood.args, vmid });
  expect(ran).toMatchObject({ end: 'flood', output: { bytes: 4 * 2 ** 20, cut: true } });
  expect(await guest.sh('ls /run')).not.toContain('bascule');
});

test('a script goes on when the call is killed, and the probe finds it running and then its output', async () => {
  const step = siteScriptStep({ cluster: 'off', node: NODE }, { ...gated.args, text: gated.args.script });
  const call = fillPlaceholders(step.call as unknown as Json, { run: 'killed' }) as unknown as NodeCall;
  const writer = nodeWriter(machine.ssh, 'off', systemClock);
  const lost = refusal(writer.send(call, 'killed'));
  await machine.until('test -s /root/gated-runs', 120);
  // Above the script's parent is the process that keeps the result, and above that the call.
  await machine.sh('kill -KILL $(ps -o ppid= -p $(ps -o ppid= -p $(cat /root/gated-runs)))');
  expect((await lost).sent).toBe('unknown');
  expect(await writer.probe(call, 'killed')).toEqual({ state: 'unknown', evidence: 'it still runs' });
  await machine.sh('touch /root/gated-open');
  await expect
    .poll(() => writer.probe(call, 'killed'), { timeout: 120_000 })
    .toMatchObject({ state: 'done', result: { output: [NODE] } });
  expect(await machine.sh('cat /root/gated-runs')).toMatch(/^\d+\n?$/);
});

test('a restart proves that the unit is active or gives the cause, and its log comes with secrets masked', async () => {
  await guest.sh(`cd /etc/systemd/system
    printf '[Service]\\nExecStart=sh -c "echo password=hunter2hunter2; exec sleep infinity"\\n' > steady.service
    printf '[Service]\\nExecStart=sh -c "exit 7"\\n' > dying.service`);
  const restart = (unit: string) => told(`unit/restart-${unit}`, 'unit.restart', { vmid, run: 'run-1', unit });
  expect(await restart('steady')).toEqual({ unit: 'steady', active: true, why: null });
  expect((await restart('dying')).why).toBe('it is failed (failed), with the result exit-code and exit code 7');
  expect((await restart('missing')).why).toBe(`CT ${vmid} has no unit missing`);
  const asked = { vmid, unit: 'steady', lines: 5 };
  expect((await told('unit/log', 'unit.log', asked)).output.text).toContain('Started steady');
  const log = (await machine.reader.unitLog(NODE, asked)).lines.join('\n');
  expect(log).toContain('password=');
  expect(log).not.toContain('hunter2');
  expect((await refusal(machine.reader.unitLog(NODE, { ...asked, unit: 'ssh' }))).kind).toBe('forbidden');
});
