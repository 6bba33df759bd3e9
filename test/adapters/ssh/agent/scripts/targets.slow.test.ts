import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { awaitedLater } from '../../../../support/awaited-later.ts';
import { eachTestHasBoth, real } from '../both.ts';
import { EVERY_KIND_OF_ARGUMENT, ODD_VALUE } from '../listed-scripts.ts';
import {
  breaking,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  give,
  holdLock,
  link,
  type Row,
  withMode,
} from '../scenario.ts';
import { ask, list, tool } from './listed-script.ts';
import { listing, onNode, RUN, SCRIPT_AND_UNIT } from './script-and-unit.ts';

/** The real program runs these scripts on this machine. */
describe('on a node that has a twin', () => {
  eachTestHasBoth();
  function isAlive(pid: string): boolean {
    return existsSync(`/proc/${pid}`) && !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  }

  describe('a script', () => {
    test('that hangs is ended with the children that left its session or ignore TERM', async () => {
      const args = list(
        `(setsid sleep 300 & echo $!); env -i setsid sleep 300 & echo $!; trap '' TERM; echo $$; sleep 300`,
      );
      const ran = await ask({ ...args, seconds: 2 });
      expect(ran).toMatchObject({ end: 'late', exit: null });
      const pids: string[] = ran.output.text.match(/^\d+$/gm);
      expect(pids).toHaveLength(3);
      expect(pids.filter(isAlive)).toEqual([]);
    });

    test('that floods is ended, and only the end of its output is kept', async () => {
      const ran = await ask(list(`trap '' PIPE; yes; sleep 300`));
      expect(ran).toMatchObject({ end: 'flood', exit: null, output: { cut: true } });
      expect(ran.output.text).toHaveLength(16_384);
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
      writeFileSync(tool('agent-says-cmd'), 'QEMU guest agent is not running\n');
      expect((await ask(args, 'dry-run')).next).toContain('systemctl start qemu-guest-agent');
    });

    test.each(['guest-exec', 'guest-exec-status'])(
      'an agent that blocks %s is named in the rehearsal',
      async (name) => {
        const args = inVm('true');
        writeFileSync(tool('agent-blocks'), name);
        expect((await ask(args, 'dry-run')).why).toBe(`the guest agent of VM 102 does not allow ${name}`);
      },
    );

    test.each([
      ['exec', 'unavailable', 'QEMU guest agent is not running'],
      ['exec', 'unavailable', "Wide character in die.\nAgent error: Guest agent command failed, error was 'Failed'"],
      ['exec', 'in-doubt', "VM 102 qga command 'guest-exec' failed - got timeout"],
      ['exec-status', 'in-doubt', "Agent error: Invalid parameter 'pid'"],
      ['exec-status', 'in-doubt', "Configuration file 'nodes/ovh1/qemu-server/102.conf' does not exist"],
    ])('when %s of the guest agent fails, the script ends as %s after %j', async (command, kind, said) => {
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
});

describe('guards', () => {
  eachTestHasNode(SCRIPT_AND_UNIT);
  const RECORD = 'nodestate/runs/run-1+103+script+tidy+run';

  // biome-ignore format: this is a table
  test.each<Row>([
    ['no script runs whose record others could remove', { 'nodestate/runs': withMode(0o777, FOLDER) }, RUN, "forbidden: not a folder of root's own"],
    ['no script runs after 5000 runs in 30 days', { 'nodestate/runs': withRecords(5000) }, RUN, 'unavailable: has made 5000 runs within 30 days'],
    ['no script runs while the runs cannot be counted', breaking('opendir', 'runs'), RUN, 'unavailable: runs cannot be read'],
    ['no script runs whose record is not on the disk, and its id stays free', breaking('sync', RECORD), RUN, 'unavailable: it cannot be started'],
    ['a record that cannot be read is not taken for none', { [RECORD]: link('elsewhere') }, ['script.run', RUN[1], 'probe'], 'unavailable: cannot be read'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

  test('no script runs in a VM that is locked', () =>
    expectRefusal(['script.run', { ...onNode, vmid: 102 }], 'conflict: VM 102 is locked (backup)', {
      ...listing({ guests: ['102'] }),
      'nodes/ovh1/qemu-server/102.conf': 'agent: 1\nlock: backup\n',
    }));

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a script whose watcher is killed is in doubt', { 'tools/lxc-attach': 'kill -KILL $PPID' }, RUN, 'in-doubt: the process that watched it was ended'],
    ['a script whose answer cannot come back is in doubt', breaking('close', 'pipe:'), RUN, 'in-doubt: a pipe failed'],
  ])('%s', (_name, given, call, refusal) => expectFailure(call, refusal, given));

  test('a stop that does not reach the guest does not claim to have stopped the script', async () => {
    await give({ [RECORD]: holdLock, 'tools/lxc-attach': failing('no answer') });
    await expectRefusal(['script.run', RUN[1], 'stop'], 'unavailable: no answer');
  });

  function withRecords(count: number) {
    return (folder: string) => {
      for (let number = 0; number < count; number++) writeFileSync(`${folder}/old-${number}`, '');
    };
  }
});
