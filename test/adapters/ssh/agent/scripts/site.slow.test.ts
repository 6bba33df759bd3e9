import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { setAllowancesScript } from '../../../../../adapters/ssh/setup-allowances.ts';
import { awaitedLater } from '../../../../support/awaited-later.ts';
import { all, allow, both, eachTestHasBoth, modes, real, request, stopped } from '../both.ts';
import { EVERY_KIND_OF_ARGUMENT, listedScript, ODD_VALUE, REFUSED_VALUES } from '../listed-scripts.ts';
import { OPEN_CONFIG, run } from '../world.ts';

/** The real program runs these scripts on this machine. Units need systemd, and are tried in test/system/emulated-node. */
eachTestHasBoth();

const tool = (name: string) => join(real.folder, 'tools', name);
const ask = async (args: object, mode = 'run') => {
  const { answer } = await real.ask('script.run', args, mode);
  return answer.result ?? answer.error;
};
function list(body: string, more: Parameters<typeof listedScript>[2] = {}) {
  const { entry, args } = listedScript('purge', body, more);
  allow({ siteScripts: [entry] });
  mkdirSync(tool(''), { recursive: true });
  writeFileSync(tool('sh'), '#!/bin/sh\nexec /bin/sh "$@"\n', { mode: 0o755 });
  return args;
}
function isAlive(pid: string): boolean {
  return existsSync(`/proc/${pid}`) && !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
}

describe('the program and its twin refuse', () => {
  test('every script and unit while their lists are empty, whatever the older lists allow', async () => {
    const { entry, args } = listedScript('purge', 'true');
    allow({ scripts: [entry.sha256] });
    const said = await all([
      request('script.run', args),
      request('script.run', { ...args, vmid: 103 }),
      request('unit.restart', { vmid: 103, run: 'r', unit: 'nginx' }),
      request('unit.log', { vmid: 103, unit: 'nginx', lines: 5 }),
    ]);
    for (const { why } of said) expect(why).toContain('this node does not list');
  });

  test('a changed script, another target, more time and every value that its entry does not name', async () => {
    const args = list('true', { args: EVERY_KIND_OF_ARGUMENT, node: false, guests: ['103', '104'] });
    const good = { ...args, vmid: 103, values: ['all', '7', ''] };
    const cases: [object, string][] = [
      [{ script: `${args.script}id\n` }, 'has changed since this node listed it'],
      [{ vmid: undefined }, 'on the node itself'],
      [{ vmid: 102 }, 'does not allow purge in guest 102'],
      [{ vmid: 104 }, 'does not allow guest 104'],
      [{ seconds: 61 }, 'allows purge 60 s, not 61'],
      [{ values: ['all', 7, ''] }, 'not a list of at most 20 texts'],
      ...REFUSED_VALUES.map(([values, why]): [object, string] => [{ values }, why]),
    ];
    const said = await all(cases.map(([wrong]) => request('script.run', { ...good, ...wrong })));
    expect(said.map(({ why }) => why)).toEqual(cases.map(([, why]) => expect.stringContaining(why)));
    expect(real.calls()).toEqual([]);
    expect(await both('script.run', good, 'dry-run')).toHaveProperty('would');
    stopped();
    expect((await both('script.run', good)).why).toBe('it is stopped');
  });

  test('a value of which only a part fits the pattern', async () => {
    const args = list('true', { args: [{ name: 'site', pattern: 'www|\\w+\\.org', maxLength: 20 }] });
    const values = ['www', 'a.org', 'www;id', 'id;a.org', 'é.org'];
    const said = await all(values.map((value) => request('script.run', { ...args, values: [value] }, 'dry-run')));
    expect(said.map(({ kind }) => kind)).toEqual([undefined, undefined, 'forbidden', 'forbidden', 'forbidden']);
  });

  test('the log of a unit that may only be restarted, and a unit of another guest', async () => {
    allow({ units: [{ guests: ['103'], restart: ['nginx'], log: [] }] });
    const restart = (vmid: number, unit: string) => request('unit.restart', { vmid, run: 'r', unit }, 'dry-run');
    const said = await all([
      restart(103, 'nginx.service'),
      restart(103, 'nginx.socket'),
      restart(102, 'nginx'),
      restart(103, 'nginx*'),
      request('unit.log', { vmid: 103, unit: 'nginx', lines: 5 }),
    ]);
    expect(said.map(({ kind }) => kind)).toEqual([undefined, 'forbidden', 'forbidden', 'bad-input', 'forbidden']);
  });
});

describe('a script', () => {
  test('runs once for an id, and the probe has its answer', async () => {
    const args = list('echo one\nexit 3');
    await both('hello', {});
    expect((await both('script.run', args, 'probe')).state).toBe('absent');
    const ran = await ask(args);
    expect(ran).toMatchObject({ end: 'exit', exit: 3, output: { text: 'one\n', cut: false } });
    expect(await ask(args, 'probe')).toMatchObject({ state: 'partial', answer: ran });
    expect((await ask(args)).why).toBe('it was already started under this id');
    expect((await modes('script.run', { ...args, vmid: 103 }, 'probe'))[0].state).toBe('absent');
  });

  test.each([undefined, 103])('gets its values as they were typed, in %s', async (vmid) => {
    const args = list('printf "[%s]" "$@"; echo oh >&2', { args: EVERY_KIND_OF_ARGUMENT });
    const ran = await ask({ ...args, vmid, values: ['all', '7', ODD_VALUE] });
    expect(ran.output.text).toBe(`[all][7][${ODD_VALUE}]oh\n`);
    expect((await ask({ ...args, vmid, run: 'r2', values: ['all', '7', ''] })).output.text).toBe('[all][7][]oh\n');
  });

  test('that hangs is ended with the children that left its session or ignore TERM', async () => {
    const args = list(
      `(setsid sleep 300 & echo $!); env -i setsid sleep 300 & echo $!; trap '' TERM; echo $$; sleep 300`,
    );
    const ran = await ask({ ...args, seconds: 2 });
    expect(ran).toMatchObject({ end: 'late', exit: null });
    const pids: string[] = ran.output.text.match(/^\d+$/gm);
    expect(pids).toHaveLength(3);
    expect(pids.filter(isAlive)).toEqual([]);
  }, 60_000);

  test('that floods is ended, and only the end of its output is kept', async () => {
    const ran = await ask(list(`trap '' PIPE; yes; sleep 300`));
    expect(ran).toMatchObject({ end: 'flood', exit: null, output: { cut: true } });
    expect(ran.output.text).toHaveLength(16_384);
  }, 60_000);

  test('is seen to run, and then to have ended', async () => {
    const gate = join(real.folder, 'gate');
    const args = list(`until [ -e ${gate} ]; do sleep 0.1; done`);
    const running = awaitedLater(ask(args));
    await expect.poll(async () => (await ask(args, 'probe')).state).toBe('running');
    writeFileSync(gate, '');
    await running;
    expect((await ask(args, 'probe')).state).toBe('done');
  });
});

describe('in a VM', () => {
  function inVm(body: string) {
    const args = list(body, { guests: ['102'], args: EVERY_KIND_OF_ARGUMENT });
    copyFileSync(join(import.meta.dirname, '../qm-agent'), tool('qm'));
    mkdirSync(join(real.folder, 'nodes/ovh1/qemu-server'), { recursive: true });
    real.write('nodes/ovh1/qemu-server/102.conf', 'agent: 1\nnet0: virtio=BC:24:11:00:01:02,bridge=vmbr0\n');
    return { ...args, vmid: 102, mac: 'BC:24:11:00:01:02', values: ['all', '7', ODD_VALUE] };
  }

  test('it runs through the agent, also when that is silent for a while', async () => {
    const args = inVm('printf %s "$3"');
    writeFileSync(tool('agent-says-exec-status'), 'QEMU guest agent is not running\n');
    expect(await ask(args)).toMatchObject({ exit: 0, output: { text: ODD_VALUE } });
    expect((await ask(args, 'probe')).state).toBe('done');
  });

  test('it is stopped through the agent, by the id of its own run only', async () => {
    const args = inVm('sleep 300 & echo $!; wait');
    const running = awaitedLater(ask(args));
    await expect.poll(async () => (await ask(args, 'probe')).state).toBe('running');
    expect(await ask({ ...args, run: 'other' }, 'stop')).toEqual({ running: false });
    await expect.poll(() => ask(args, 'stop'), { interval: 2000, timeout: 30_000 }).toEqual({ running: false });
    const ran = await running;
    expect(ran).toMatchObject({ end: 'stopped', exit: null });
    expect(isAlive(ran.output.text.trim())).toBe(false);
  });

  test('another VM is refused, and a silent agent with what helps', async () => {
    const args = inVm('true');
    expect((await ask({ ...args, mac: 'BC:24:11:00:09:99' })).kind).toBe('changed');
    const hintAfter = async (said: string) => {
      writeFileSync(tool('agent-says-cmd'), `${said}\n`);
      const { why, next } = await ask(args, 'dry-run');
      expect(why).toBe(`the guest agent of VM 102 does not answer: ${said}`);
      return next;
    };
    expect(await hintAfter('QEMU guest agent is not running')).toContain('systemctl start qemu-guest-agent');
    expect(await hintAfter('VM 102 is not running')).toBe('start the VM');
    real.write('nodes/ovh1/qemu-server/102.conf', 'agent: 0,type=virtio\nnet0: virtio=BC:24:11:00:01:02\n');
    expect(await hintAfter('QEMU guest agent is not running')).toContain('qm set 102 --agent 1');
  });

  test.each(['guest-exec', 'guest-exec-status'])('an agent that blocks %s is named in the rehearsal', async (name) => {
    const args = inVm('true');
    writeFileSync(tool('agent-blocks'), name);
    expect((await ask(args, 'dry-run')).why).toBe(`the guest agent of VM 102 does not allow ${name}`);
  });

  test.each([
    ['exec', 'unavailable', 'QEMU guest agent is not running'],
    ['exec', 'unavailable', "Wide character in die.\nAgent error: Guest agent command failed, error was 'Failed'"],
    ['exec', 'in-doubt', "VM 102 qga command 'guest-exec' failed - got timeout"],
    ['exec-status', 'in-doubt', "Agent error: Invalid parameter 'pid'"],
    ['exec-status', 'in-doubt', "Configuration file 'nodes/ovh1/qemu-server/102.conf' does not exist"],
  ])('when %s fails, it ends as %s after %j', async (command, kind, said) => {
    const args = inVm('true');
    writeFileSync(tool(`agent-says-${command}`), `${said}\n`);
    expect(await ask(args)).toMatchObject({ kind, why: expect.stringContaining(said.split('\n').at(-1)!) });
  });

  test('an answer that its root has made too large leaves the result unknown', async () => {
    const args = inVm('true');
    writeFileSync(tool('agent-forged'), `bascule exit 0 1\n${'A'.repeat(1_000_000)}`);
    expect((await ask(args)).kind).toBe('in-doubt');
    expect((await ask(args, 'probe')).state).toBe('unknown');
  });
});

describe('the lists', () => {
  test('may have faults, which are named and harm no other entry or verb', async () => {
    const { entry, args } = listedScript('purge', 'true');
    const withPattern = (name: string, pattern: string) => ({
      ...entry,
      name,
      args: [{ name: 'a', pattern, maxLength: 9 }],
    });
    const siteScripts = [
      { ...entry, sha256: 'x' },
      withPattern('open', 'a)|(.*'),
      withPattern('code', '(?{ 1 })'),
      { ...entry, name: 'typo', guest: [103] },
      { ...entry, name: 'good' },
    ];
    real.allow({ ...OPEN_CONFIG, siteScripts, units: 'nginx' });
    const { allowances } = (await real.ask('hello', {})).answer.result;
    expect(allowances.siteScripts).toEqual([{ ...entry, name: 'good' }]);
    expect(allowances.faults).toEqual([
      'siteScripts[0] (purge) has no valid sha256',
      'siteScripts[1] (open) has no valid pattern',
      'siteScripts[2] (code) has no valid pattern',
      'siteScripts[3] (typo) has an unknown setting: guest',
      'units is not a list of at most 200',
    ]);
    expect((await ask(args)).why).toContain('siteScripts[0] (purge) has no valid sha256');
  });

  test('are set by root without a change to anything else, and never with a fault or for an older program', async () => {
    const before = { v: 1, vmids: [103], verbs: ['hello'], sudo: false, scripts: [] };
    real.allow(before);
    const { node: _, ...script } = listedScript('purge', 'true').entry;
    const elsewhere = { ...script, name: 'other', guests: [], nodes: ['no-such-node'] };
    const units = [{ guests: ['103'], restart: ['nginx'], log: [] }];
    const paths = ['bascule-node', 'bascule-node.json'].map((name) => join(real.folder, name));
    const set = (seconds: number) =>
      run(
        ['perl', '-', ...paths],
        setAllowancesScript({ siteScripts: [{ ...script, seconds, nodes: [] }, elsewhere], units }),
        '/usr/bin/env',
      );
    expect((await set(9999)).stderr).toBe('nothing was changed: siteScripts[0] (purge) has no valid seconds\n');
    expect(await set(60)).toMatchObject({ stderr: '', stdout: expect.stringContaining('added to verbs: script.run') });
    expect(JSON.parse(real.read('bascule-node.json'))).toEqual({
      ...before,
      verbs: ['hello', 'script.run', 'unit.restart'],
      siteScripts: [{ ...script, node: false }],
      units,
    });
    expect(await set(60)).toEqual({ code: 0, stdout: '', stderr: '' });
    real.write('bascule-node', "our $VERSION = '1.6.0';\n");
    expect((await set(30)).stderr).toContain('the program is 1.6.0, and these lists need 1.7.0');
  });
});
